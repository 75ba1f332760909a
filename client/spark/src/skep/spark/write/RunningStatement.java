package skep.spark.write;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.parser.ParseException;
import org.apache.spark.sql.catalyst.plans.logical.InsertIntoStatement;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.LiteralValue;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SQLExecution;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.types.DataType;
import scala.Option;
import scala.collection.JavaConverters;
import skep.spark.rpc.SkepException;
import skep.spark.table.Definition;
import skep.spark.table.Types;
import skep.spark.table.ValueText;

/** What a correct write must know of its statement, and Spark does not tell a connector. */
final class RunningStatement {
  private RunningStatement() {}

  private static Optional<QueryExecution> current() {
    return Optional.ofNullable(SparkSession.active().sparkContext().getLocalProperty(SQLExecution.EXECUTION_ID_KEY()))
        .map(id -> SQLExecution.getQueryExecution(Long.parseLong(id)))
        .filter(execution -> execution.logical() instanceof V2WriteCommand);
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
   * The values of a PARTITION clause that gives all of them, or else none. In its dynamic mode Spark drops the clause,
   * and the partition would keep its old rows if it gets no new ones.
   */
  static Predicate[] staticPartition(Definition table) {
    Option<String> text = current().map(execution -> execution.logical().origin().sqlText()).orElse(Option.empty());
    List<InsertIntoStatement> inserts = new ArrayList<>();
    try {
      if (text.isDefined()) {
        nodes(SparkSession.active().sessionState().sqlParser().parsePlan(text.get()), InsertIntoStatement.class)
            .filter(insert -> insert.origin().startIndex().equals(current().get().logical().origin().startIndex()))
            .forEach(inserts::add);
      }
    } catch (ParseException e) {
      throw new SkepException("NOT_SUPPORTED", "cannot find the statement's PARTITION clause; use the static mode", e);
    }
    List<Predicate> equalities = new ArrayList<>();
    inserts.forEach(insert -> JavaConverters.mapAsJavaMap(insert.partitionSpec()).forEach((name, given) -> {
      DataType type = table.keys().apply(Ascii.toLowerCase(name)).dataType();
      Object value = given.isEmpty() || given.get() == null ? null : ValueText.parser(type, false).apply(given.get());
      if (value != null && !given.get().isEmpty()) {
        equalities.add(new Predicate("=", new Expression[] {
            Expressions.column(Types.quoted(name)), new LiteralValue<>(value, Types.withoutLengths(type))}));
      }
    }));
    return equalities.size() == table.keys().fields().length ? equalities.toArray(new Predicate[0]) : new Predicate[0];
  }
}
