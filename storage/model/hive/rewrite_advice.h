#pragma once

#include <string>

#include <fmt/format.h>

#include "storage/model/rows.h"

namespace skep {

// How to give all files of the table its present columns, as a clause.
inline std::string AdviceToRewrite(const TableRow& table) {
  const std::string name = table.name.ToString();
  std::string advice =
      fmt::format("rewrite the files with INSERT OVERWRITE TABLE {0} SELECT * FROM {0}", name);
  if (table.kind == TableKind::kFullAcid && !table.schema.partition_columns.empty())
    advice += fmt::format(
        " (and those of partitions without rows with `skepctl compact {} --type major --wait`)",
        name);
  return advice;
}

}  // namespace skep
