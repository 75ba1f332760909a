package skep.spark;

import java.util.Arrays;
import org.apache.spark.sql.catalyst.analysis.ResolvedTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.ShowCreateTable;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.types.StructType;
import skep.spark.plan.Plans;
import skep.spark.table.Definition;
import skep.v1.TableOuterClass.Constraint;

/** Queries see no NOT NULL and no char. This optimizer rule gives them back to SHOW CREATE TABLE. */
final class DeclaredColumns extends Rule<LogicalPlan> {
  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    ResolvedTable shown = plan instanceof ShowCreateTable ? Plans.argument(plan, ResolvedTable.class).orElse(null) : null;
    if (shown == null || !(shown.table() instanceof SkepTable)) {
      return plan;
    }
    SkepTable table = (SkepTable) shown.table();
    SkepTable asDeclared = new SkepTable(table.connection, table.table, null) {
      @Override
      public Column[] columns() {
        return Arrays.stream(super.columns()).map(column -> declared(table, column)).toArray(Column[]::new);
      }
    };
    return Plans.withArgument(plan, shown, Plans.withArgument(shown, table, asDeclared));
  }

  private static Column declared(Definition table, Column column) {
    String name = column.name();
    StructType part = Arrays.asList(table.keys().fieldNames()).contains(name) ? table.keys() : table.data();
    boolean nullable = !table.constraint(Constraint.Kind.KIND_NOT_NULL, name).isPresent();
    return Column.create(name, part.apply(name).dataType(), nullable, column.comment(), column.defaultValue(), null);
  }
}
