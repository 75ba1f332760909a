package skep.spark;

import com.google.common.base.Ascii;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import java.util.Arrays;
import java.util.Locale;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.connector.catalog.StagedTable;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructType;
import skep.spark.rpc.Connection;
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.table.Definition;
import skep.spark.table.Types;
import skep.spark.write.SkepWriteBuilder;
import skep.v1.TableOuterClass;
import skep.v1.TableOuterClass.FileFormat;
import skep.v1.TableServiceOuterClass.CreateTableRequest;
import skep.v1.TableServiceOuterClass.CreateTableResponse;
import skep.v1.TransactionServiceOuterClass.CommitTransactionRequest;
import skep.v1.TransactionServiceOuterClass.TableWrites;

/** A table that appears with its rows, or whose rows are replaced, in one transaction. */
final class NewTable extends SkepTable implements StagedTable {
  static final String FORMAT = "format";

  private final Transaction creation;
  private final Column[] given;
  private boolean written;

  private NewTable(Connection connection, Definition table, Column[] given, Transaction creation) {
    super(connection, table, null);
    this.given = given;
    this.creation = creation;
  }

  static NewTable create(Connection connection, CreateTableRequest.Builder request, Column[] given) {
    Transaction txn = Transaction.forWriting(connection);
    try {
      CreateTableResponse created = txn.call(request.setTxnId(txn.id()).setAtCommit(true), CreateTableResponse.parser());
      return new NewTable(connection, new Definition(created.getTable()), given, txn);
    } catch (RuntimeException e) {
      txn.close();
      throw e;
    }
  }

  /** The table keeps its definition, so the request may only repeat that. */
  static NewTable replace(Connection connection, Definition table, CreateTableRequest.Builder request, Column[] given) {
    TableOuterClass.Table old = table.proto();
    StructType keys = (StructType) Types.toSpark(Definition.structOf(request.getPartitionColumnsList()));
    DataType all = Types.toSpark(Definition.structOf(
        Lists.newArrayList(Iterables.concat(request.getColumnsList(), request.getPartitionColumnsList()))));
    if (!Types.withoutLengths(all).equals(Types.withoutLengths(table.schema()))
        || keys.nonEmpty() && !keys.equals(table.keys())
        || request.hasBucketing() && !request.getBucketing().equals(old.getBucketing())
        || request.getFormat() != FileFormat.FILE_FORMAT_UNSPECIFIED && request.getFormat() != old.getFormat()
        || !request.getLocation().isEmpty() && !request.getLocation().equals(old.getLocation())
        || !old.getConstraintsList().containsAll(request.getConstraintsList())
        || !old.getPropertiesMap().entrySet().containsAll(request.getPropertiesMap().entrySet())) {
      throw SkepException.notSupported("one transaction cannot replace " + table + " (" + table.schema().toDDL()
          + ") with another definition; drop it first, or use INSERT OVERWRITE");
    }
    return new NewTable(connection, table, given, null);
  }

  static String nameOf(FileFormat format) {
    return format.name().replace("FILE_FORMAT_", "").toLowerCase(Locale.ROOT);
  }

  /** Spark writes by position, and its partition columns need not be the last. */
  @Override
  public Column[] columns() {
    Column[] own = super.columns();
    return Arrays.stream(given)
        .map(column -> own[table.schema().fieldIndex(Ascii.toLowerCase(column.name()))])
        .toArray(Column[]::new);
  }

  @Override
  public SkepWriteBuilder newWriteBuilder(LogicalWriteInfo info) {
    written = true;
    return super.newWriteBuilder(info).replacing(creation);
  }

  @Override
  public void commitStagedChanges() {
    if (!written && creation == null) {
      truncateTable();
    } else if (!written) {
      creation.commit(CommitTransactionRequest.newBuilder().addWriteSet(TableWrites.newBuilder().setTable(table.name())));
    }
  }

  /** In Spark 4.3, two of the interfaces have a default for this. */
  public CustomTaskMetric[] reportDriverMetrics() {
    return new CustomTaskMetric[0];
  }

  @Override
  public void abortStagedChanges() {
    if (creation != null) {
      creation.close();
    }
  }
}
