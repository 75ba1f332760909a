package skep.spark.write;

import java.util.function.Supplier;
import org.apache.spark.sql.connector.distributions.Distribution;
import org.apache.spark.sql.connector.distributions.Distributions;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.SortOrder;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.connector.write.DeltaBatchWrite;
import org.apache.spark.sql.connector.write.DeltaWrite;
import org.apache.spark.sql.connector.write.DeltaWriteBuilder;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.RequiresDistributionAndOrdering;
import org.apache.spark.sql.connector.write.SupportsDynamicOverwrite;
import org.apache.spark.sql.connector.write.SupportsOverwriteV2;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import skep.spark.rpc.Connection;
import skep.spark.rpc.Transaction;
import skep.spark.scan.Query;
import skep.spark.table.Definition;
import skep.v1.LockOuterClass.LockComponent;
import skep.v1.LockOuterClass.LockKind;
import skep.v1.TransactionOuterClass.WriteOperation;

/** Collects what a statement does to a table. */
public final class SkepWriteBuilder implements DeltaWriteBuilder, SupportsOverwriteV2, SupportsDynamicOverwrite {
  final Connection connection;
  final Definition table;
  /** Null if there are no new rows. */
  final LogicalWriteInfo info;
  WriteOperation operation;
  /** Null unless it replaces partitions that get no rows. */
  Overwrite overwrite;
  boolean replacesTable;
  /** Set if the table is being created. */
  Transaction creation;

  public SkepWriteBuilder(Connection connection, Definition table, LogicalWriteInfo info, WriteOperation operation) {
    this.connection = connection;
    this.table = table;
    this.info = info;
    this.operation = operation;
  }

  /** For CREATE TABLE AS, or without a transaction for REPLACE TABLE and TRUNCATE. */
  public SkepWriteBuilder replacing(Transaction txn) {
    creation = txn;
    replacesTable = true;
    if (txn == null) {
      overwrite(new Predicate[0]);
    }
    return this;
  }

  @Override
  public WriteBuilder overwrite(Predicate[] predicates) {
    // Spark ignores the option for such a table.
    String mode = replacesTable ? "" : info.options().getOrDefault("partitionOverwriteMode", "");
    replacesTable |= mode.equalsIgnoreCase("static");
    overwrite = mode.equalsIgnoreCase("dynamic") ? null : new Overwrite(table, predicates);
    return overwriteDynamicPartitions();
  }

  @Override
  public WriteBuilder overwriteDynamicPartitions() {
    if (creation == null) {
      operation = WriteOperation.WRITE_OPERATION_OVERWRITE;
    }
    return this;
  }

  LockComponent lock() {
    boolean inserts = operation == WriteOperation.WRITE_OPERATION_INSERT;
    return table.lock(inserts ? LockKind.LOCK_KIND_SHARED_WRITE : LockKind.LOCK_KIND_EXCL_WRITE)
        .setOperation(operation)
        .setDynamicPartitions(table.keys().fields().length > 0)
        .build();
  }

  /** Commits without running a job. */
  public void writeNoRows() {
    new WriteJob(this, () -> Transaction.withLock(connection, lock())).runWithoutTasks();
  }

  @Override
  public DeltaWrite build() {
    if (operation == WriteOperation.WRITE_OPERATION_INSERT) {
      return new SkepWrite(() -> creation != null ? creation : Transaction.withLock(connection, lock()));
    }
    Query query = Query.current(connection);
    query.willWrite(lock());
    return new SkepWrite(query::writingTransaction);
  }

  private final class SkepWrite implements DeltaWrite, RequiresDistributionAndOrdering {
    private final Supplier<Transaction> transaction;

    SkepWrite(Supplier<Transaction> transaction) {
      this.transaction = transaction;
    }

    // Compaction never joins the files of different tasks, so a partition should have few.
    @Override
    public Distribution requiredDistribution() {
      Expression[] keys = info == null ? new Expression[0] : Placement.keys(table).toArray(new Expression[0]);
      return keys.length == 0 ? Distributions.unspecified() : Distributions.clustered(keys);
    }

    @Override
    public boolean distributionStrictlyRequired() {
      return table.proto().getBucketing().getCount() > 0;
    }

    @Override
    public SortOrder[] requiredOrdering() {
      return info == null ? new SortOrder[0] : Placement.order(table);
    }

    @Override
    public DeltaBatchWrite toBatch() {
      return new WriteJob(SkepWriteBuilder.this, transaction);
    }

    @Override
    public StreamingWrite toStreaming() {
      replacesTable = true;
      return new WriteJob(SkepWriteBuilder.this, transaction);
    }

    @Override
    public String toString() {
      return "Skep " + table;
    }
  }
}
