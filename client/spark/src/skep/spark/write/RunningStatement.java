package skep.spark.write;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.OverwritePartitionsDynamic;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SQLExecution;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import scala.collection.JavaConverters;
import skep.spark.rpc.SkepException;
import skep.spark.table.Definition;

/** What a correct write must know of its statement, and Spark does not tell a connector. */
final class RunningStatement {
  private RunningStatement() {}

  private static Optional<QueryExecution> current() {
    return Optional.ofNullable(SparkSession.active().sparkContext().getLocalProperty(SQLExecution.EXECUTION_ID_KEY()))
        .map(id -> SQLExecution.getQueryExecution(Long.parseLong(id)));
  }

  private static <T> Stream<T> nodes(LogicalPlan plan, Class<T> type) {
    Stream<T> below = Stream.of(plan.children(), plan.subqueries())
        .flatMap(plans -> JavaConverters.seqAsJavaList(plans).stream())
        .flatMap(child -> nodes(child, type));
    return type.isInstance(plan) ? Stream.concat(Stream.of(type.cast(plan)), below) : below;
  }

  /** The write would undo or repeat what others have committed since the cache was filled. */
  static void refuseCachedReadOf(Definition table) {
    ToLongFunction<LogicalPlan> reads = plan -> nodes(plan, DataSourceV2Relation.class)
        .map(DataSourceV2Relation::table)
        .filter(read -> read.name().equals(table.toString()) && read.capabilities().contains(TableCapability.BATCH_WRITE))
        .count();
    if (current().filter(it -> reads.applyAsLong(it.withCachedData()) < reads.applyAsLong(it.analyzed())).isPresent()) {
      throw SkepException.notSupported("the statement writes " + table + " and reads it from Spark's cache, which may lack "
          + "newer commits; use UNCACHE TABLE or unpersist(), or read a fixed version with VERSION AS OF");
    }
  }

  /**
   * The values of a PARTITION clause that gives all of them, or else none. In its dynamic mode Spark turns the clause
   * into marked casts, and the partition would keep its old rows if it gets no new ones.
   */
  static Predicate[] staticPartition(Definition table) {
    List<OverwritePartitionsDynamic> writes = current()
        .map(execution -> nodes(execution.analyzed(), OverwritePartitionsDynamic.class))
        .orElse(Stream.empty())
        .filter(write -> ((DataSourceV2Relation) write.table()).table().name().equals(table.toString()))
        .collect(Collectors.toList());
    if (writes.size() > 1) {
      throw SkepException.notSupported("the statement overwrites " + table + " twice; use two, or the static mode");
    }
    Predicate[] values = writes.stream()
        .flatMap(write -> nodes(write.query(), Project.class))
        .flatMap(project -> JavaConverters.seqAsJavaList(project.projectList()).stream())
        .filter(column -> column instanceof Alias && isStaticValue(((Alias) column).child()))
        .filter(column -> Arrays.asList(table.keys().fieldNames()).contains(column.name()))
        .map(Alias.class::cast)
        .map(key -> Overwrite.equality(key.name(), key.eval(null), key.dataType()))
        .toArray(Predicate[]::new);
    return values.length == table.keys().fields().length ? values : new Predicate[0];
  }

  private static boolean isStaticValue(Expression value) {
    return value instanceof Cast && ((Cast) value).child() instanceof Literal
        && value.getTagValue(Cast.BY_TABLE_INSERTION()).isDefined();
  }
}
