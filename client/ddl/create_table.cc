#include "client/ddl/create_table.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "client/ddl/columns.h"
#include "client/ddl/constraints.h"
#include "client/ddl/token_stream.h"
#include "client/ddl/transcript.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/hive_storage.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::ddl {
namespace {

std::optional<FileFormat> FormatOfWord(std::string_view word) {
  static constexpr std::pair<std::string_view, FileFormat> kWords[] = {
      {"ORC", FileFormat::kOrc},
      {"ORCFILE", FileFormat::kOrc},
      {"PARQUET", FileFormat::kParquet},
      {"PARQUETFILE", FileFormat::kParquet},
      {"AVRO", FileFormat::kAvro},
      {"AVROFILE", FileFormat::kAvro},
      {"TEXTFILE", FileFormat::kText},
      {"SEQUENCEFILE", FileFormat::kOther},
      {"RCFILE", FileFormat::kOther},
      {"JSONFILE", FileFormat::kText}};
  for (const auto& [name, format] : kWords) {
    if (AsciiEqualsIgnoreCase(word, name)) return format;
  }
  return std::nullopt;
}

class Parser {
 public:
  explicit Parser(TokenStream& tokens, CreateTable start = {}, ConstraintReader constraints = {})
      : tokens_(tokens), result_(std::move(start)), constraints_(std::move(constraints)) {}

  absl::StatusOr<CreateTable> Run() {
    constraints_ = [this](const Column* column) { return AddConstraint(column); };
    for (size_t i = 0; tokens_.Peek(i).kind != TokenKind::kEnd; ++i) {
      const Token& word = tokens_.Peek(i);
      const Token& next = tokens_.Peek(i + 1);
      const Token& format = tokens_.Peek(i + 2);
      if (word.IsWord("STORED") && next.IsWord("AS") &&
          (format.IsWord("KUDU") || format.IsWord("ICEBERG") || format.IsWord("HUDIPARQUET"))) {
        return tokens_.Error(ErrorReason::kNotSupported,
                             format,
                             "tables that are stored as " + format.text + " are not Hive's own");
      }
    }
    SKEP_RETURN_IF_ERROR(TakeHead());
    // An Avro table may have a schema instead.
    const bool has_columns = tokens_.Peek().IsSymbol('(');
    const absl::StatusOr<std::vector<Column>> columns = TakeColumnList(tokens_, constraints_);
    if (has_columns) {
      SKEP_ASSIGN_OR_RETURN(result_.columns, columns);
    }
    SKEP_ASSIGN_OR_RETURN(CreateTable table, TakeClauses());
    if (table.format != FileFormat::kAvro) SKEP_RETURN_IF_ERROR(columns.status());
    SKEP_RETURN_IF_ERROR(TakeRest(table.table));
    table.constraints = std::move(found_constraints_);
    for (int number = 1; TableConstraint& constraint : table.constraints) {
      while (constraint.name.empty()) {
        const std::string name = "constraint_" + std::to_string(number++);
        if (std::ranges::count(table.constraints, name, &TableConstraint::name) == 0)
          constraint.name = name;
      }
    }
    return table;
  }

  absl::StatusOr<CreateTable> TakeClauses() {
    while (true) {
      SKEP_ASSIGN_OR_RETURN(bool taken, TakeClause());
      if (!taken) break;
    }
    SKEP_RETURN_IF_ERROR(CheckNames());
    return Finish();
  }

  absl::StatusOr<CreateTable> TakeBucketing() {
    SKEP_RETURN_IF_ERROR(TakeClusteredBy());
    return Finish();
  }

  absl::StatusOr<CreateTable> TakeFileFormat() {
    SKEP_RETURN_IF_ERROR(TakeStoredAs());
    if (tokens_.TryWords({"SERDE"})) {
      SKEP_ASSIGN_OR_RETURN(result_.serde, tokens_.ExpectString("the SerDe's class"));
    }
    return Finish();
  }

 private:
  CreateTable Finish() {
    if (AsciiEqualsIgnoreCase(result_.format_words, "JSONFILE")) result_.serde = kJsonSerde;
    // STORED AS TEXTFILE, or no clause at all, goes with any SerDe.
    if (result_.format == FileFormat::kText) {
      result_.format = FormatOfClasses(".TextInputFormat", result_.serde);
    }
    // As in Hive, whatever types the statement declares.
    if (IsCsvSerde(result_.serde)) {
      for (Column& column : result_.columns) column.type = {.kind = TypeKind::kString};
    }
    return std::move(result_);
  }

  absl::Status TakeHead() {
    SKEP_RETURN_IF_ERROR(tokens_.ExpectWords({"CREATE"}));
    while (true) {
      if (tokens_.TryWords({"EXTERNAL"})) {
        result_.external = true;
      } else if (tokens_.TryWords({"TRANSACTIONAL"})) {
        result_.properties["transactional"] = "true";
      } else if (!tokens_.TryWords({"MANAGED"}) && !tokens_.TryWords({"TEMPORARY"})) {
        break;
      }
    }
    if (tokens_.Peek().IsWord("VIEW") || tokens_.Peek().IsWord("MATERIALIZED")) {
      return tokens_.Error(
          ErrorReason::kNotSupported, tokens_.Peek(), "views have no files; give a CREATE TABLE");
    }
    SKEP_RETURN_IF_ERROR(tokens_.ExpectWords({"TABLE"}));
    if (tokens_.TryWords({"IF"})) SKEP_RETURN_IF_ERROR(tokens_.ExpectWords({"NOT", "EXISTS"}));
    const Token at = tokens_.Peek();
    SKEP_ASSIGN_OR_RETURN(result_.table, tokens_.ExpectName("a table name"));
    if (tokens_.TrySymbol('.')) {
      result_.database = std::move(result_.table);
      SKEP_ASSIGN_OR_RETURN(result_.table, tokens_.ExpectName("a table name"));
    } else if (size_t dot = result_.table.find('.'); dot != std::string::npos) {
      // Hive 2 prints `db.t` within one pair of quotes.
      result_.database = result_.table.substr(0, dot);
      result_.table = result_.table.substr(dot + 1);
      if (result_.database.empty() || result_.table.empty()) {
        return tokens_.Error(ErrorReason::kInvalidRequest, at, "the table name has an empty part");
      }
    }
    return absl::OkStatus();
  }

  // One clause behind the columns; false if none comes.
  absl::StatusOr<bool> TakeClause() {
    absl::Status status;
    if (tokens_.TryWords({"COMMENT"})) {
      SKEP_ASSIGN_OR_RETURN(result_.comment, tokens_.ExpectString("the table's comment"));
    } else if (tokens_.TryWords({"PARTITIONED", "BY"})) {
      status = TakePartitionedBy();
    } else if (tokens_.TryWords({"CLUSTERED", "BY"})) {
      status = TakeClusteredBy();
    } else if (tokens_.TryWords({"SORT", "BY"})) {
      status = TakeSortBy();
    } else if (tokens_.TryWords({"SKEWED", "BY"})) {
      status = TakeSkewedBy();
    } else if (tokens_.TryWords({"ROW", "FORMAT"})) {
      status = TakeRowFormat();
    } else if (tokens_.TryWords({"STORED", "AS"})) {
      status = TakeStoredAs();
    } else if (tokens_.Peek().IsWord("STORED")) {
      return tokens_.Error(ErrorReason::kNotSupported,
                           tokens_.Peek(),
                           "tables of a storage handler (STORED BY) are not Hive ACID tables");
    } else if (tokens_.TryWords({"WITH", "SERDEPROPERTIES"})) {
      status = TakeProperties(tokens_, &result_.serde_properties);
    } else if (tokens_.TryWords({"LOCATION"})) {
      SKEP_ASSIGN_OR_RETURN(std::string location, tokens_.ExpectString("the location"));
      result_.location = PathOfLocation(location);
    } else if (tokens_.TryWords({"CACHED", "IN"})) {
      status = SkipCachePool();
    } else if (tokens_.TryWords({"UNCACHED"})) {
      return true;
    } else if (tokens_.TryWords({"TBLPROPERTIES"})) {
      status = TakeProperties(tokens_, &result_.properties);
    } else {
      return false;
    }
    if (!status.ok()) return status;
    return true;
  }

  absl::Status TakePartitionedBy() {
    if (tokens_.Peek().IsWord("SPEC")) {
      return tokens_.Error(ErrorReason::kNotSupported,
                           tokens_.Peek(),
                           "partition transforms are not Hive partitions");
    }
    const bool names_only = tokens_.Peek(2).IsSymbol(',') || tokens_.Peek(2).IsSymbol(')');
    if (result_.columns.empty() && names_only) {
      SKEP_ASSIGN_OR_RETURN(result_.partition_names, TakeColumnNames(tokens_));
      return absl::OkStatus();
    }
    SKEP_ASSIGN_OR_RETURN(result_.partition_columns, TakeColumnList(tokens_, constraints_));
    return absl::OkStatus();
  }

  absl::Status TakeClusteredBy() {
    SKEP_ASSIGN_OR_RETURN(result_.bucketing.columns, TakeColumnNames(tokens_));
    if (tokens_.TryWords({"SORTED", "BY"})) {
      SKEP_RETURN_IF_ERROR(tokens_.ExpectSymbol('('));
      do {
        SKEP_ASSIGN_OR_RETURN(std::string name, tokens_.ExpectName("a column name"));
        std::string& order = result_.bucketing.sort_order;
        order += (order.empty() ? "" : ",") + name;
        result_.bucketing.sorted_by.push_back(std::move(name));
        if (!tokens_.TryWords({"ASC"}) && tokens_.TryWords({"DESC"})) order += " DESC";
        if (tokens_.TryWords({"NULLS"}) && !tokens_.TryWords({"FIRST"})) {
          SKEP_RETURN_IF_ERROR(tokens_.ExpectWords({"LAST"}));
        }
      } while (tokens_.TrySymbol(','));
      SKEP_RETURN_IF_ERROR(tokens_.ExpectSymbol(')'));
    }
    if (tokens_.TryWords({"SORT", "BY"})) SKEP_RETURN_IF_ERROR(TakeSortBy());
    SKEP_RETURN_IF_ERROR(tokens_.ExpectWords({"INTO"}));
    const Token at = tokens_.Peek();
    SKEP_ASSIGN_OR_RETURN(result_.bucketing.bucket_count,
                          tokens_.ExpectNumber("the number of buckets"));
    if (result_.bucketing.bucket_count == 0) {
      return tokens_.Error(ErrorReason::kInvalidRequest, at, "a table has at least one bucket");
    }
    return tokens_.ExpectWords({"BUCKETS"});
  }

  // Impala's clause for two properties. Only its own writes follow them, and no reader relies on
  // them.
  absl::Status TakeSortBy() {
    const bool z_order = !tokens_.TryWords({"LEXICAL"}) && tokens_.TryWords({"ZORDER"});
    SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> names, TakeColumnNames(tokens_));
    result_.properties["sort.columns"] = JoinText(names, ",");
    result_.properties["sort.order"] = z_order ? "ZORDER" : "LEXICAL";
    return absl::OkStatus();
  }

  // Impala's clause for the cache of HDFS.
  absl::Status SkipCachePool() {
    SKEP_RETURN_IF_ERROR(tokens_.ExpectString("the cache pool").status());
    if (!tokens_.TryWords({"WITH", "REPLICATION"})) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(tokens_.ExpectSymbol('='));
    return tokens_.ExpectNumber("the number of replicas").status();
  }

  // Where skewed values lie is a matter of sub-directories; what the files hold does not change.
  absl::Status TakeSkewedBy() {
    SKEP_RETURN_IF_ERROR(TakeColumnNames(tokens_).status());
    SKEP_RETURN_IF_ERROR(tokens_.ExpectWords({"ON"}));
    int depth = 0;
    do {
      if (tokens_.Peek().kind == TokenKind::kEnd || (depth == 0 && !tokens_.Peek().IsSymbol('('))) {
        return tokens_.Expected(depth == 0 ? "'('" : "')'");
      }
      if (tokens_.Peek().IsSymbol('(')) ++depth;
      if (tokens_.Peek().IsSymbol(')')) --depth;
      tokens_.Take();
    } while (depth > 0);
    tokens_.TryWords({"STORED", "AS", "DIRECTORIES"});
    return absl::OkStatus();
  }

  absl::Status TakeRowFormat() {
    if (tokens_.TryWords({"SERDE"})) {
      SKEP_ASSIGN_OR_RETURN(result_.serde, tokens_.ExpectString("the SerDe's class"));
      if (result_.format_words.empty()) return absl::OkStatus();
      if (result_.format_words.ends_with("Format")) {
        result_.format = FormatOfClasses(result_.format_words, result_.serde);
      }
      return absl::OkStatus();
    }
    SKEP_RETURN_IF_ERROR(tokens_.ExpectWords({"DELIMITED"}));
    struct Clause {
      std::initializer_list<std::string_view> words;
      std::string_view key;
    };
    static const Clause kClauses[] = {
        {{"FIELDS", "TERMINATED", "BY"}, "field.delim"},
        {{"ESCAPED", "BY"}, "escape.delim"},
        {{"COLLECTION", "ITEMS", "TERMINATED", "BY"}, "collection.delim"},
        {{"MAP", "KEYS", "TERMINATED", "BY"}, "mapkey.delim"},
        {{"LINES", "TERMINATED", "BY"}, "line.delim"},
        {{"NULL", "DEFINED", "AS"}, "serialization.null.format"}};
    bool again = true;
    while (again) {
      again = false;
      for (const Clause& clause : kClauses) {
        if (!tokens_.TryWords(clause.words)) continue;
        SKEP_ASSIGN_OR_RETURN(result_.serde_properties[std::string(clause.key)],
                              tokens_.ExpectString("a string"));
        again = true;
      }
    }
    return absl::OkStatus();
  }

  absl::Status TakeStoredAs() {
    if (tokens_.TryWords({"INPUTFORMAT"})) {
      SKEP_ASSIGN_OR_RETURN(result_.format_words, tokens_.ExpectString("the input format's class"));
      SKEP_RETURN_IF_ERROR(tokens_.ExpectWords({"OUTPUTFORMAT"}));
      SKEP_RETURN_IF_ERROR(tokens_.ExpectString("the output format's class").status());
      result_.format = FormatOfClasses(result_.format_words, result_.serde);
      return absl::OkStatus();
    }
    std::optional<FileFormat> format;
    if (tokens_.Peek().kind == TokenKind::kWord) format = FormatOfWord(tokens_.Peek().text);
    if (!format.has_value()) {
      return tokens_.Expected(
          "ORC, PARQUET, AVRO, TEXTFILE, SEQUENCEFILE, RCFILE, JSONFILE or INPUTFORMAT");
    }
    result_.format = *format;
    result_.format_words = tokens_.Take().text;
    return absl::OkStatus();
  }

  absl::Status AddConstraint(const Column* column) {
    if (column != nullptr && tokens_.TryWords({"NULL"})) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const Constraint clause, TakeConstraint(tokens_, column));
    found_constraints_.push_back(clause.constraint);
    return absl::OkStatus();
  }

  // What follows ALTER TABLE, as far as it adds constraints to `table`.
  absl::Status TakeAddedConstraints(const std::string& table) {
    std::string name;
    do {
      SKEP_ASSIGN_OR_RETURN(name, tokens_.ExpectName("a table name"));
    } while (tokens_.TrySymbol('.'));
    if (name != table && !name.ends_with("." + table)) return absl::OkStatus();
    if (tokens_.Peek(1).IsWord("CONSTRAINT") && tokens_.TryWords({"ADD"}))
      return AddConstraint(nullptr);
    if (!tokens_.TryWords({"CHANGE"})) return absl::OkStatus();
    tokens_.TryWords({"COLUMN"});
    Column column;
    SKEP_ASSIGN_OR_RETURN(column.name, tokens_.ExpectName("a column name"));
    SKEP_RETURN_IF_ERROR(tokens_.ExpectName("a column name").status());
    SKEP_RETURN_IF_ERROR(TakeType(tokens_).status());
    while (AtColumnConstraint(tokens_)) SKEP_RETURN_IF_ERROR(AddConstraint(&column));
    return absl::OkStatus();
  }

  // Hive 4 prints constraints as statements of their own.
  absl::Status TakeRest(const std::string& table) {
    tokens_.TrySymbol(';');
    for (bool alters = false; tokens_.Peek().kind != TokenKind::kEnd;) {
      if (tokens_.TryWords({"ALTER", "TABLE"})) {
        alters = true;
        SKEP_RETURN_IF_ERROR(TakeAddedConstraints(table));
      } else if (alters) {
        tokens_.Take();
      } else {
        return tokens_.Expected("a clause of CREATE TABLE or its end");
      }
    }
    return absl::OkStatus();
  }

  absl::Status CheckNames() const {
    for (const Column& partition : result_.partition_columns) {
      for (const Column& column : result_.columns) {
        if (column.name == partition.name) {
          return MakeError(ErrorReason::kInvalidRequest,
                           "column `" + column.name +
                               "` is both in the column list and in PARTITIONED BY; leave it out "
                               "of the column list",
                           {{"field", "ddl"}, {"column_name", column.name}});
        }
      }
    }
    return absl::OkStatus();
  }

  TokenStream& tokens_;
  CreateTable result_;
  ConstraintReader constraints_;
  std::vector<TableConstraint> found_constraints_;  // by Run
};

}  // namespace

bool CreateTable::transactional() const {
  return AsciiEqualsIgnoreCase(PropertyIgnoreCase(properties, "transactional"), "true");
}

Properties CreateTable::RegistryProperties() const {
  Properties all = properties;
  if (!bucketing.sorted_by.empty()) all.emplace(kSortedByProperty, bucketing.sort_order);
  if (kind() == TableKind::kFullAcid) return all;
  all.insert(serde_properties.begin(), serde_properties.end());
  if (!serde.empty()) all.emplace(kSerdeProperty, serde);
  if (format == FileFormat::kOther) all.emplace(kInputFormatProperty, format_words);
  if (external) all["EXTERNAL"] = "TRUE";
  return all;
}

TableKind CreateTable::kind() const {
  if (external) return TableKind::kExternal;
  return ManagedKind(format, properties);
}

absl::Status TakeProperties(TokenStream& tokens, Properties* properties) {
  SKEP_RETURN_IF_ERROR(tokens.ExpectSymbol('('));
  do {
    SKEP_ASSIGN_OR_RETURN(std::string key, tokens.ExpectString("a property's name in quotes"));
    SKEP_RETURN_IF_ERROR(tokens.ExpectSymbol('='));
    SKEP_ASSIGN_OR_RETURN(std::string value, tokens.ExpectString("the property's value in quotes"));
    (*properties)[std::move(key)] = std::move(value);
  } while (tokens.TrySymbol(','));
  return tokens.ExpectSymbol(')');
}

absl::StatusOr<CreateTable> TakeTableClauses(TokenStream& tokens,
                                             CreateTable start,
                                             const ConstraintReader& constraints) {
  return Parser(tokens, std::move(start), constraints).TakeClauses();
}

absl::StatusOr<CreateTable> TakeBucketing(TokenStream& tokens) {
  return Parser(tokens).TakeBucketing();
}

absl::StatusOr<CreateTable> TakeFileFormat(TokenStream& tokens) {
  return Parser(tokens).TakeFileFormat();
}

absl::StatusOr<CreateTable> ParseCreateTable(std::string_view text) {
  const std::string sql = ExtractStatement(text);
  SKEP_ASSIGN_OR_RETURN(std::vector<Token> tokens, Tokenize(sql));
  TokenStream stream(sql, std::move(tokens));
  return Parser(stream).Run();
}

}  // namespace skep::ddl
