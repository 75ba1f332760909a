package skep.spark.scan;

import com.google.common.collect.Lists;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import skep.spark.table.BoundFilter;
import skep.spark.table.Definition;
import skep.spark.table.Types;
import skep.v1.EngineServiceOuterClass.PlanScanRequest;

/** The columns, partitions and versions that a scan reads. Immutable. */
final class ScanRequest {
  final Definition table;
  final StructType output;
  /** Those of the output that files have, with their declared types. */
  final StructType data;
  final List<Expression> filters;
  /** Has only as_of and changes_after, and the columns if they had other names then. */
  final PlanScanRequest versions;

  ScanRequest(Definition table, StructType output, List<Expression> filters, PlanScanRequest versions) {
    this.table = table;
    this.output = output;
    this.filters = filters;
    this.versions = versions;
    List<String> stored = Arrays.asList(table.data().fieldNames());
    data = (StructType) Types.prune(table.data(), new StructType(
        Arrays.stream(output.fields()).filter(field -> stored.contains(field.name())).toArray(StructField[]::new)));
  }

  /** Spark reuses the shuffles and broadcasts of equal scans. */
  @Override
  public boolean equals(Object other) {
    return other instanceof ScanRequest && identity().equals(((ScanRequest) other).identity());
  }

  private List<Object> identity() {
    return Arrays.asList(table, output, versions, Lists.transform(filters, filter -> {
      BoundFilter bound = new BoundFilter(filter);
      return Arrays.asList(bound.columns, bound.expression);
    }));
  }

  @Override
  public int hashCode() {
    return Objects.hash(table, output, versions);
  }
}
