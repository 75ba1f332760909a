package skep.spark.read;

import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;

/** The hidden columns that identify a row of a full-ACID table, like Hive's ROW__ID. */
public final class RowIds {
  public static final String PARTITION = "row__partition";
  public static final StructType COLUMNS = new StructType()
      .add(PARTITION, DataTypes.StringType, false)
      .add("row__writeid", DataTypes.LongType, false)
      .add("row__bucketid", DataTypes.IntegerType, false)
      .add("row__rowid", DataTypes.LongType, false);

  private RowIds() {}
}
