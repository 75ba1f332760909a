#pragma once

// The table properties in which Skep keeps its own state: their names, which are stored, who may
// change each, and which copies of a table have it. The server enforces this.

#include <string_view>

namespace skep {

inline constexpr std::string_view kInternalPrefix = "_meta";

// -- replicas and promotions

// Makes a table a replica. Its value is a ReplicaSource. The next five begin with it.
inline constexpr char kReplicaProperty[] = "_meta.skep.replica";
// The source's run, as NoteReplication gave it for that snapshot. Release 0.4.0 did not set it.
inline constexpr char kReplicaRunProperty[] = "_meta.skep.replica.run";
// Makes a replica a followed table. Its value is the metastore's address, for people.
inline constexpr char kFollowedMetastoreProperty[] = "_meta.skep.replica.metastore";
// Why the last round could not follow the table, which is then not read.
inline constexpr char kFollowErrorProperty[] = "_meta.skep.replica.error";
// Which of Hive's tables it follows, and in which state.
inline constexpr char kIdentityProperty[] = "_meta.skep.replica.identity";
inline constexpr char kDigestProperty[] = "_meta.skep.replica.digest";
// A promoted table has it while Hive's cleaner may still reach its directory. Its value is the
// metastore's address.
inline constexpr char kUnfinishedPromotionProperty[] = "_meta.skep.promoting";
// What a table keeps of its last promotion: the range of the write ids that were left out, and
// where it came from.
inline constexpr char kPromotionPrefix[] = "_meta.skep.promoted.";
inline constexpr char kLeftOutProperty[] = "_meta.skep.promoted.left_out";
inline constexpr char kFormerMetastoreProperty[] = "_meta.skep.promoted.metastore";
inline constexpr char kFormerDatabaseProperty[] = "_meta.skep.promoted.database";

// -- rows and files

// A rebalance gives old row ids to other rows. Its commit stores its sequence number here, so that
// a client can tell whether the ids that it has kept are still good.
inline constexpr char kRebalancedProperty[] = "_meta.rebalanced";
// Has a word "ID:RANGES" for each rollback, newest first: its write id, and those that it undid.
inline constexpr char kUndoneWritesProperty[] = "_meta.undone_writes";
// The stored columns that compaction may leave out, separated by commas.
inline constexpr char kDroppedColumnsProperty[] = "_meta.dropped_columns";
// Set while SQL moves the files of an external table that it creates or converts, to one of the two
// values below. Until it is unset, the table's directory lacks rows.
inline constexpr char kUnfinishedProperty[] = "_meta.unfinished";
inline constexpr char kUnfinishedCreation[] = "creation";
inline constexpr char kUnfinishedConversion[] = "conversion";

// Registration sets this on a table with files of Hive 2, and its upgrade unsets it. The values are
// in upgrade_mark.h.
inline constexpr char kUpgradePendingProperty[] = "_meta.upgrade.pending";
// A transaction that began after the table had left the first layout.
inline constexpr char kUpgradeTxnProperty[] = "_meta.upgrade.txn";

// -- streams and copies

inline constexpr std::string_view kStreamPositionPrefix = "_meta.ingest.";  // and a source
inline constexpr std::string_view kSparkPositionPrefix = "_meta.ingest.spark.";
// A restore or a repair sets this to the first write id that it has decided or lost without the
// positions of its commit. The operator unsets it.
inline constexpr char kRestoredWritesProperty[] = "_meta.restored_writes";
// Set on the source of an Iceberg copy once its last sync is verified. Like skep.read.only, without
// which it has no effect, it is the user's to remove.
inline constexpr char kCutoverProperty[] = "_meta.iceberg.cutover";
// The attempt of that sync, since the branches of a Nessie catalog share a table's location.
inline constexpr char kCutoverSyncProperty[] = "_meta.iceberg.cutover.sync";

// -- views and statistics

// Of a materialized view that Hive has created: the tables that it reads, separated by commas.
inline constexpr char kHiveViewSourcesProperty[] = "_meta.hive.view.sources";
// Only exports and the stores of release 0.2.0 have the rest.
inline constexpr char kViewQueryProperty[] = "skep.view.query";
inline constexpr char kViewDatabaseProperty[] = "skep.view.database";
inline constexpr char kViewRewriteProperty[] = "skep.view.rewrite";
inline constexpr std::string_view kViewVersionPrefix = "_meta.view.version.";  // and a table
inline constexpr std::string_view kViewReaderPrefix = "_meta.view.reader.";    // and a view
inline constexpr char kStatisticsProperty[] = "_meta.statistics";

// Who asks for a change of properties.
enum class PropertyWriter {
  kAnybody,
  kCommit,   // a commit, or a change of columns
  kCommand,  // one of Skep's, which says so in its request
  kServer,   // no request, except the rounds of a replica
};

struct InternalKey {
  std::string_view prefix;
  PropertyWriter writer = PropertyWriter::kAnybody;
  bool imported = true;    // a new table may have it, such as the import of an export
  bool replicated = true;  // a replica gets it from its source
};

// The first that a name begins with applies. Anybody may change a name that is not listed, and it
// goes with every import and replica. LIKE copies no internal property, and a replacement of the
// rows or a rollback keeps all.
inline constexpr InternalKey kInternalKeys[] = {
    {kUnfinishedPromotionProperty, PropertyWriter::kCommand, false, false},
    {"_meta.skep.", PropertyWriter::kServer, false, false},
    {kRebalancedProperty, PropertyWriter::kServer, true, false},
    {kUndoneWritesProperty, PropertyWriter::kCommit},
    {kDroppedColumnsProperty, PropertyWriter::kCommit},
    {kUnfinishedProperty, PropertyWriter::kCommand},
    {kUpgradePendingProperty, PropertyWriter::kCommand},
    {kUpgradeTxnProperty, PropertyWriter::kCommand, false, false},
    {kHiveViewSourcesProperty, PropertyWriter::kServer},
    {"skep.view.", PropertyWriter::kServer, false, false},
    {"_meta.view.", PropertyWriter::kServer, false, false},
    {kStatisticsProperty, PropertyWriter::kServer, false, false},
};
// In any case of letters, because readers ignore it.
InternalKey RuleOfProperty(std::string_view name);

// A client's copy of these may be stale, so SQL does not list or copy them.
inline bool IsInternalProperty(std::string_view name) {
  return name.starts_with(kInternalPrefix) || name.starts_with("skep.view.");
}

}  // namespace skep
