package skep.spark.scan;

import com.google.common.collect.ObjectArrays;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.execution.datasources.NoopCache$;
import org.apache.spark.sql.execution.datasources.v2.FileScanBuilder;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import scala.Option;
import scala.collection.JavaConverters;
import skep.spark.rpc.Connection;
import skep.spark.rpc.SkepException;
import skep.spark.table.Definition;
import skep.spark.table.Options;
import skep.spark.table.Types;
import skep.v1.EngineServiceOuterClass.PlanScanRequest;
import skep.v1.TableOuterClass.FileFormat;

/** Collects the columns and filters of a scan. Spark gives only this base class every filter, such as year(day) = 2024. */
public final class SkepScanBuilder extends FileScanBuilder {
  private final Connection connection;
  private final Definition table;
  private final CaseInsensitiveStringMap options;
  private final PlanScanRequest versions;
  private StructType output;

  /** {@code versions} has only as_of and changes_after. */
  public SkepScanBuilder(Connection connection, Definition table, StructType schema, CaseInsensitiveStringMap options,
      PlanScanRequest versions) {
    super(SparkSession.active(), noFiles(), schema);
    this.connection = connection;
    this.table = table;
    this.output = (StructType) Types.withoutLengths(schema);
    this.options = options;
    this.versions = versions;
  }

  /** Files of older columns are always read, so mergeSchema holds whatever its value. */
  public static void checkOptions(CaseInsensitiveStringMap options, String table, String... more) {
    String[] usual = {ChangesTable.STARTING_VERSION, ChangesTable.ENDING_VERSION, "maxVersionsPerTrigger",
        "ignoreDeletes", "mergeSchema"};
    Options.check(options, "reading " + table, ObjectArrays.concat(usual, more, String.class));
  }

  private static InMemoryFileIndex noFiles() {
    return new InMemoryFileIndex(SparkSession.active(), scala.collection.immutable.List$.MODULE$.empty(),
        scala.collection.immutable.Map$.MODULE$.empty(), Option.empty(), NoopCache$.MODULE$, Option.empty(), Option.empty());
  }

  @Override
  public void pruneColumns(StructType required) {
    output = required;
  }

  @Override
  public Scan build() {
    if (table.proto().getFormat() == FileFormat.FILE_FORMAT_OTHER) {
      throw SkepException.notSupported(table + " has the SerDe '" + table.property("serialization.lib") + "', and this jar "
          + "reads only ORC, Parquet, Avro, JSON and delimited text; copy it into such a table with Hive or skepctl");
    }
    List<Expression> filters = new ArrayList<>(JavaConverters.seqAsJavaList(dataFilters()));
    return new SkepScan(Query.current(connection), new ScanRequest(table, output, filters, versions), options);
  }
}
