// EXPORT TABLE, in the format of `skepctl export`.

#include <string>
#include <vector>

#include "client/catalog/export_table.h"
#include "client/sql/statements/statements.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"

namespace skep::sql {

std::string TakeDirectory(Context& context) {
  Parser& parser = context.parser;
  const size_t offset = parser.offset();
  const std::string given = parser.TakeString("a directory in quotes");
  if (given.empty()) parser.Fail(offset, "the name of the directory is empty");
  const absl::StatusOr<std::string> directory =
      fs::NormalizeLocation(fs::AbsoluteLocation(context.environment.working_directory, given));
  parser.Check(context.At(offset, directory.status()));
  return directory.value_or("");
}

absl::Status Export(Context& context) {
  Parser& parser = context.parser;
  const Name name = parser.TakeName();
  const std::vector<PartitionTerm> terms = parser.TakePartitionFilter();
  parser.Expect("TO");
  const size_t offset = parser.offset();
  const std::string directory = TakeDirectory(context);
  if (parser.At("FOR"))
    parser.Fail(parser.offset(), "Skep does not replicate", ErrorReason::kNotSupported);
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(name));
  if (table.view || table.temporary) {
    return parser.ErrorAt(name.offset,
                          "a view or temporary table cannot be exported; copy its rows to a table",
                          ErrorReason::kNotSupported);
  }
  SKEP_ASSIGN_OR_RETURN(const auto partitions, context.MatchPartitions(table, terms));
  if (partitions.empty() && !terms.empty()) return context.NoSuchPartition(terms);
  const auto where = context.NewTranslator().TranslatePartition(terms, table);
  SKEP_RETURN_IF_ERROR(context.transactions.EndStatement());
  const auto summary = client::ExportPartitions(context.session(), table.name, where, directory);
  SKEP_RETURN_IF_ERROR(context.At(offset, summary.status()));
  context.message = "exported " + Counted(summary->files, "file") + " to " + Printable(directory);
  return absl::OkStatus();
}

}  // namespace skep::sql
