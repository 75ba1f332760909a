package skep.spark.write;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.write.DeltaBatchWrite;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.table.Definition;
import skep.spark.table.Storage;
import skep.v1.EngineServiceOuterClass.BeginWriteRequest;
import skep.v1.EngineServiceOuterClass.BeginWriteResponse;
import skep.v1.EngineServiceOuterClass.FinishWriteRequest;
import skep.v1.EngineServiceOuterClass.FinishWriteResponse;
import skep.v1.TransactionServiceOuterClass.CommitTransactionRequest;
import skep.v1.TransactionServiceOuterClass.PartitionWrite;
import skep.v1.TransactionServiceOuterClass.TableWrites;

/** The driver's part of a statement, or of one batch of a stream. */
final class WriteJob implements DeltaBatchWrite, StreamingWrite {
  private static final Logger LOG = LoggerFactory.getLogger(WriteJob.class);

  private final SkepWriteBuilder statement;
  private final Supplier<Transaction> transaction;
  private Transaction txn;
  private BeginWriteResponse write;
  private Storage storage;

  WriteJob(SkepWriteBuilder statement, Supplier<Transaction> transaction) {
    this.statement = statement;
    this.transaction = transaction;
  }

  @Override
  public TaskWriter.Factory createBatchWriterFactory(PhysicalWriteInfo ignored) {
    SparkSession session = SparkSession.active();
    storage = new Storage(session);
    txn = transaction.get();
    try {
      write = txn.call(BeginWriteRequest.newBuilder().setTxnId(txn.id()).setTable(statement.table.name()),
          BeginWriteResponse.parser());
      Definition table = new Definition(write.getTable());
      if (!table.equals(statement.table)) {
        throw new SkepException("SNAPSHOT_TOO_OLD", table + " has been altered or replaced; start the query again");
      }
      return new TaskWriter.Factory(
          storage, write, table, statement.info == null ? null : new RowRules(session, table, statement.info.schema()));
    } catch (RuntimeException e) {
      abort(null);  // Spark does that only from here on
      throw e;
    }
  }

  @Override
  public TaskWriter.Factory createStreamingWriterFactory(PhysicalWriteInfo info) {
    if (Boolean.parseBoolean(SparkSession.active().sparkContext().getLocalProperty("__is_continuous_processing"))) {
      throw SkepException.notSupported("a stream commits to " + statement.table + " in micro-batches; use another trigger "
          + "than continuous");
    }
    return createBatchWriterFactory(info);
  }

  /** With it, Spark would fail the job if an executor dies just after its task was allowed to commit. */
  @Override
  public boolean useCommitCoordinator() {
    return false;
  }

  void runWithoutTasks() {
    createBatchWriterFactory(null);
    try (Transaction own = txn) {
      commit(new WriterCommitMessage[0]);
    }
  }

  @Override
  public void commit(WriterCommitMessage[] results) {
    Progress progress = new Progress(new Definition(write.getTable()));
    WriteOptions options = statement.options;
    boolean isNew = options.application == null || progress.advanceApplication(options.application, options.version);
    commitIf(isNew, progress, results);
  }

  @Override
  public void commit(long batch, WriterCommitMessage[] results) {
    Progress progress = new Progress(new Definition(write.getTable()));
    commitIf(progress.advanceStream(statement.info.queryId(), batch), progress, results);
  }

  private void commitIf(boolean isNew, Progress progress, WriterCommitMessage[] results) {
    if (isNew) {
      Consumer<CommitTransactionRequest.Builder> committer = statement.committer != null ? statement.committer : txn::commit;
      committer.accept(finish(results).mergeFrom(progress.commit.build()));
    } else {
      LOG.warn("Dropping a write that {} already has", statement.table);
      abort(results);
    }
  }

  private CommitTransactionRequest.Builder finish(WriterCommitMessage[] results) {
    FinishWriteRequest.Builder request = FinishWriteRequest.newBuilder()
        .setTxnId(txn.id())
        .setTable(statement.table.name())
        .setOperation(statement.operation);
    Arrays.stream(results).forEach(result -> request.mergeFrom(((TaskWriter.Result) result).files));
    request.addAllTruncatedPartitions(statement.truncated.apply(txn));
    TableWrites written;
    try {
      written = txn.call(request, FinishWriteResponse.parser()).getWrites();
    } catch (SkepException e) {
      // Spark leaves that check out where a MERGE only deletes.
      throw !e.getMessage().contains("(W-7)") ? e : new SkepException("INVALID_REQUEST",
          "several rows of the source match one row of " + statement.table + "; make the source's keys distinct", e);
    }
    if (statement.overwrite != null) {
      statement.overwrite.check(written, statement.replacesTable);
    }
    CommitTransactionRequest.Builder commit =
        CommitTransactionRequest.newBuilder().addWriteSet(written.toBuilder().setRollsBack(statement.options.rollsBack));
    List<String> dropped = written.getWritesList().stream()
        .filter(partition -> statement.dropsEmptyPartitions && Overwrite.isEmpty(partition))
        .map(this::markDropped)
        .collect(Collectors.toList());
    if (!dropped.isEmpty()) {
      commit.addAlterationsBuilder().setTable(statement.table.name()).addAllDroppedPartitions(dropped);
    }
    return commit;
  }

  /** Returns the partition's name. The daemon removes its directory only if the empty base has this file. */
  private String markDropped(PartitionWrite partition) {
    String base = partition.getFiles(0).getPath().toStringUtf8().split("/")[0];
    Path marker = storage.path(write.getTable().getLocation(), partition.getPartition() + "/" + base + "/_skep_dropped");
    try {
      FileSystem fs = storage.fileSystem(marker);
      fs.getFileStatus(marker.getParent());
      fs.create(marker, false).close();
    } catch (IOException e) {
      throw new SkepException("STORAGE_UNWRITABLE", "the driver cannot create " + marker + "; give it access to the "
          + "warehouse, or use skepctl", e);
    }
    return partition.getPartition();
  }

  @Override
  public void abort(WriterCommitMessage[] results) {
    txn.close();
    if (write != null) {
      Path directory = storage.path(write.getDirectory(), "");
      try {
        storage.fileSystem(directory).delete(directory, true);
      } catch (IOException e) {
        LOG.warn("Leaving {} to the cleaner", directory, e);
      }
    }
  }

  @Override
  public void abort(long batch, WriterCommitMessage[] results) {
    abort(results);
  }
}
