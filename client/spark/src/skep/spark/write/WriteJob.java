package skep.spark.write;

import java.io.IOException;
import java.util.Arrays;
import java.util.function.Supplier;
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
import skep.v1.TransactionServiceOuterClass.CommitProperty;
import skep.v1.TransactionServiceOuterClass.CommitTransactionRequest;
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
    txn.commit(finish(results));
  }

  /** The batch's number is committed with its rows, so one that Spark repeats is dropped. */
  @Override
  public void commit(long batch, WriterCommitMessage[] results) {
    String key = "_meta.ingest.spark." + statement.info.queryId();
    String last = write.getTable().getPropertiesOrDefault(key, "");
    if (!last.isEmpty() && Long.parseLong(last) >= batch) {
      abort(results);
      return;
    } else if (!last.isEmpty() && Long.parseLong(last) < batch - 1) {
      throw new SkepException("OPERATION_NOT_ALLOWED", "the stream is at batch " + batch + ", but " + statement.table
          + " knows only those up to " + last + ", as after a restore; check for missing rows, and go on with "
          + "ALTER TABLE " + statement.table + " UNSET TBLPROPERTIES ('" + key + "')");
    }
    txn.commit(finish(results).addProperties(CommitProperty.newBuilder()
        .setTable(statement.table.name())
        .setKey(key)
        .setValue(Long.toString(batch))
        .setCompare(true)
        .setExpected(last)));
  }

  private CommitTransactionRequest.Builder finish(WriterCommitMessage[] results) {
    FinishWriteRequest.Builder request = FinishWriteRequest.newBuilder()
        .setTxnId(txn.id())
        .setTable(statement.table.name())
        .setOperation(statement.operation);
    Arrays.stream(results).forEach(result -> request.mergeFrom(((TaskWriter.Result) result).files));
    Overwrite overwrite = statement.overwrite;
    if (overwrite != null) {
      request.addAllTruncatedPartitions(overwrite.partitions(txn));
    }
    TableWrites written;
    try {
      written = txn.call(request, FinishWriteResponse.parser()).getWrites();
    } catch (SkepException e) {
      // Spark leaves that check out where a MERGE only deletes.
      throw !e.getMessage().contains("(W-7)") ? e : new SkepException("INVALID_REQUEST",
          "several rows of the source match one row of " + statement.table + "; make the source's keys distinct", e);
    }
    if (overwrite != null) {
      overwrite.check(written, statement.replacesTable);
    }
    return CommitTransactionRequest.newBuilder().addWriteSet(written);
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
