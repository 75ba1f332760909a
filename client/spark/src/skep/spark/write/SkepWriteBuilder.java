package skep.spark.write;

import java.util.Collections;
import java.util.Map;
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
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.scan.Query;
import skep.spark.table.Definition;
import skep.v1.LockOuterClass.LockComponent;
import skep.v1.LockOuterClass.LockKind;
import skep.v1.LockOuterClass.LockResource;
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
  private Transaction creation;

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
    overwrite(new Predicate[0]);
    return this;
  }

  @Override
  public WriteBuilder overwrite(Predicate[] predicates) {
    // Spark ignores these options for such a table.
    Map<String, String> options = info == null ? Collections.emptyMap() : info.options();
    if (options.containsKey("replaceWhere")) {
      throw SkepException.notSupported("there is no option replaceWhere; use writeTo().overwrite(CONDITION)");
    }
    String mode = options.getOrDefault("partitionOverwriteMode", "");
    replacesTable |= mode.equalsIgnoreCase("static");
    if (creation == null) {
      operation = WriteOperation.WRITE_OPERATION_OVERWRITE;
      overwrite = mode.equalsIgnoreCase("dynamic") ? null : new Overwrite(table, predicates);
    }
    return this;
  }

  @Override
  public WriteBuilder overwriteDynamicPartitions() {
    Predicate[] named = RunningStatement.staticPartition(table);
    overwrite(named);
    if (named.length == 0 && !replacesTable) {
      overwrite = null;
    }
    return this;
  }

  private LockComponent lock(LockKind kind) {
    String partition = overwrite == null ? "" : overwrite.namedPartition();
    return table.lock(kind)
        .mergeResource(LockResource.newBuilder().setPartition(partition).build())
        .setOperation(operation)
        .setDynamicPartitions(table.keys().nonEmpty() && partition.isEmpty())
        .build();
  }

  /** Commits without running a job. */
  public void writeNoRows() {
    new WriteJob(this, () -> Transaction.withLock(connection, lock(LockKind.LOCK_KIND_EXCL_WRITE))).runWithoutTasks();
  }

  @Override
  public DeltaWrite build() {
    RunningStatement.refuseCachedReadOf(table);
    Query query = Query.current(connection);
    if (!query.reads(table)) {
      boolean inserts = operation == WriteOperation.WRITE_OPERATION_INSERT;
      LockComponent lock = lock(inserts ? LockKind.LOCK_KIND_SHARED_WRITE : LockKind.LOCK_KIND_EXCL_WRITE);
      return new SkepWrite(() -> creation != null ? creation : Transaction.withLock(connection, lock));
    }
    // Even for an INSERT, which is what Spark makes of a MERGE without WHEN MATCHED.
    query.willWrite(lock(LockKind.LOCK_KIND_EXCL_WRITE));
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
