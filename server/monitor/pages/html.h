#pragma once

// The parts that the pages share. There are no scripts.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/model/rows.h"

namespace skep::monitor {

using Rows = std::vector<std::vector<std::string>>;

std::string Escape(std::string_view text);
// Names the host and the time. A page with a form must not refresh, which would erase its input.
std::string Document(std::string_view title,
                     std::string_view host,
                     Timestamp now,
                     const std::string& body,
                     bool refreshes = false);
std::string Age(Timestamp now, Timestamp since);
// To a table's page, with the partitions behind `after`.
std::string TableLink(const std::string& table,
                      std::string_view text,
                      const std::string& after = "");

// Escapes all cells. Those of a column named "Table" link to their table's page, and those of
// one named "Done" are percentages, which get a bar.
std::string HtmlTable(const std::vector<std::string>& columns, const Rows& rows);
std::string Section(std::string_view title,
                    const std::vector<std::string>& columns,
                    const Rows& rows);
// Inline SVG of an hour, with a bar for each minute and the last at the right edge. Needs one.
std::string Chart(std::string_view title, const std::vector<int64_t>& minutes, Timestamp now);
std::string CompactionsSection(std::string_view title,
                               const std::vector<CompactionRow>& compactions,
                               Timestamp now);

}  // namespace skep::monitor
