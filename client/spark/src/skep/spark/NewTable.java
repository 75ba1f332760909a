package skep.spark;

import com.google.common.base.Ascii;
import java.util.Arrays;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.connector.catalog.StagedTable;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import skep.spark.rpc.Connection;
import skep.spark.table.Definition;
import skep.spark.write.SkepWriteBuilder;

/** The table of CREATE TABLE AS or REPLACE TABLE while Spark writes its rows. */
abstract class NewTable extends SkepTable implements StagedTable {
  private final Column[] given;
  private boolean written;

  NewTable(Connection connection, Definition table, Column[] given) {
    super(connection, table, null);
    this.given = given;
  }

  /** Makes the write the one that fills this table. */
  abstract SkepWriteBuilder prepare(SkepWriteBuilder write);

  /** Called after a write has committed, or instead if the statement has no query. */
  abstract void finish(boolean hasQuery);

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
    return prepare(super.newWriteBuilder(info));
  }

  @Override
  public void commitStagedChanges() {
    finish(written);
  }

  /** In Spark 4.3, two of the interfaces have a default for this. */
  public CustomTaskMetric[] reportDriverMetrics() {
    return new CustomTaskMetric[0];
  }
}
