package skep.spark.scan;

import com.google.common.math.LongMath;
import com.google.common.util.concurrent.RateLimiter;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.connector.read.streaming.MicroBatchStream;
import org.apache.spark.sql.connector.read.streaming.Offset;
import org.apache.spark.sql.connector.read.streaming.ReadLimit;
import org.apache.spark.sql.connector.read.streaming.SupportsTriggerAvailableNow;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import skep.spark.read.FilePart;
import skep.spark.read.ReaderFactory;
import skep.spark.read.Split;
import skep.spark.rpc.Connection;
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.table.Times;
import skep.v1.EngineServiceOuterClass.PlanScanRequest;
import skep.v1.History.HistoryPoint;
import skep.v1.History.Version;
import skep.v1.TableServiceOuterClass.GetTableRequest;
import skep.v1.TableServiceOuterClass.GetTableResponse;

/** A streaming source whose batches are ranges of a table's versions. */
final class VersionStream implements MicroBatchStream, SupportsTriggerAvailableNow {
  // Without a trigger, Spark asks every 10 ms, and each look is a transaction.
  private final RateLimiter looks = RateLimiter.create(2);
  private final Connection connection;
  private final ScanRequest scan;
  private final CaseInsensitiveStringMap options;
  private final ReaderFactory readers;
  private final long tableId;
  private final long versionsPerBatch;
  private long lastVersion = Long.MAX_VALUE;

  VersionStream(Connection connection, ScanRequest scan, CaseInsensitiveStringMap options, ReaderFactory readers) {
    this.connection = connection;
    this.scan = scan;
    this.options = options;
    this.readers = readers;
    tableId = scan.table.proto().getTableId();
    versionsPerBatch =
        ChangesTable.parseVersion("maxVersionsPerTrigger", options.getOrDefault("maxVersionsPerTrigger", "1000"), 1);
    if (options.containsKey(ChangesTable.ENDING_VERSION)) {
      throw SkepException.invalid("a stream has no endingVersion; use a batch read, or the trigger availableNow");
    }
  }

  @Override
  public Offset initialOffset() {
    String first = options.get(ChangesTable.STARTING_VERSION);
    return new VersionOffset(tableId,
        first == null ? VersionOffset.NOTHING : ChangesTable.parseVersion(ChangesTable.STARTING_VERSION, first, 1) - 1, 0);
  }

  @Override
  public Offset deserializeOffset(String json) {
    return VersionOffset.parse(json);
  }

  @Override
  public void prepareForTriggerAvailableNow() {
    lastVersion = versionsFrom(new VersionOffset(tableId, VersionOffset.NOTHING, 0)).lastKey();
  }

  @Override
  public Offset latestOffset() {
    throw new UnsupportedOperationException("Spark gives the start");
  }

  @Override
  public Offset latestOffset(Offset start, ReadLimit limit) {
    VersionOffset from = (VersionOffset) start;
    looks.acquire();
    boolean takesAll = from.version == VersionOffset.NOTHING;
    NavigableMap<Long, Version> versions = versionsFrom(from);
    long last = Math.min(lastVersion, takesAll ? Long.MAX_VALUE : LongMath.saturatedAdd(from.version, versionsPerBatch));
    Version end = versions.floorEntry(Math.max(last, versions.firstKey())).getValue();
    return end.getNumber() == from.version ? from
        : new VersionOffset(tableId, end.getNumber(), Times.micros(end.getCommitTime()));
  }

  /** Fails unless the offset is part of the table's history. */
  private NavigableMap<Long, Version> versionsFrom(VersionOffset offset) {
    try (Transaction txn = Transaction.forReading(connection)) {
      GetTableRequest.Builder find = GetTableRequest.newBuilder().setTxnId(txn.id()).setName(scan.table.name());
      long id = txn.call(find.setKnowsPartitionStorage(true), GetTableResponse.parser()).getTable().getTableId();
      NavigableMap<Long, Version> versions = txn.versions(scan.table.name(), Math.max(0, offset.version));
      long time = Times.micros(versions.getOrDefault(offset.version, Version.getDefaultInstance()).getCommitTime());
      if (id != offset.tableId || versions.isEmpty() || time != 0 && offset.committedAt != 0 && time != offset.committedAt) {
        throw new SkepException("NOT_ENOUGH_HISTORY", "the stream is at a version " + offset.version + " that " + scan.table
            + " does not have; if it was created anew or restored, start over with a new checkpoint");
      }
      return versions;
    }
  }

  @Override
  public InputPartition[] planInputPartitions(Offset start, Offset end) {
    VersionOffset from = (VersionOffset) start;
    VersionOffset to = (VersionOffset) end;
    versionsFrom(to);  // a batch may be repeated after a restart
    PlanScanRequest.Builder versions =
        PlanScanRequest.newBuilder().setAsOf(HistoryPoint.newBuilder().setVersion(to.version));
    if (from.version != VersionOffset.NOTHING) {
      versions.setChangesAfter(from.version);
    }
    ScanRequest batch = new ScanRequest(scan.table, scan.output, scan.filters, versions.build());
    Query query = new Query(connection);
    query.add(batch);
    List<FilePart> files = new ArrayList<>(query.plan(batch).files);
    boolean showsDeletes = scan.versions.hasChangesAfter();
    if (!showsDeletes && files.removeIf(FilePart::isDeleted) && !options.getBoolean("ignoreDeletes", false)) {
      throw SkepException.notSupported("rows of " + scan.table + " were updated, deleted or overwritten after version "
          + from.version + "; read " + scan.table + ".changes, or set the option ignoreDeletes to get only the new rows");
    }
    return Split.pack(files, SparkSession.active());
  }

  @Override
  public PartitionReaderFactory createReaderFactory() {
    return readers;
  }

  @Override
  public void commit(Offset end) {}

  @Override
  public void stop() {}

  @Override
  public String toString() {
    return "Skep[" + scan.table + "]";
  }
}
