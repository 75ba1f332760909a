package skep.spark.read;

import com.google.common.collect.Iterables;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.hadoop.hive.common.type.HiveDecimal;
import org.apache.hadoop.hive.ql.io.sarg.PredicateLeaf;
import org.apache.hadoop.hive.ql.io.sarg.SearchArgument;
import org.apache.hadoop.hive.ql.io.sarg.SearchArgumentFactory;
import org.apache.hadoop.hive.serde2.io.HiveDecimalWritable;
import org.apache.orc.TypeDescription;
import org.apache.spark.sql.types.Decimal;
import skep.spark.table.Condition;
import skep.spark.table.Kind;
import skep.spark.table.Times;
import skep.spark.table.Types;

/** Conditions by which ORC's reader skips row groups. It leaves out those that statistics could answer wrongly. */
final class OrcFilter {
  private static final int MAX_LISTED_VALUES = 1000;
  private static final long MILLIS_PER_DAY = Times.MICROS_PER_DAY / 1000;

  private interface Step extends UnaryOperator<SearchArgument.Builder> {}

  private OrcFilter() {}

  /** {@code columns} gives null for one whose statistics are of no use. Returns null if nothing is left. */
  static SearchArgument of(List<Condition> conditions, Function<String, TypeDescription> columns) {
    BinaryOperator<Step> and = (left, right) -> builder -> right.apply(left.apply(builder.startAnd())).end();
    BinaryOperator<Step> or = (left, right) -> builder -> right.apply(left.apply(builder.startOr())).end();
    return conditions.stream()
        .map(condition -> condition.translate(leaf -> compare(leaf, columns.apply(leaf.column)), and, or))
        .filter(Objects::nonNull)
        .reduce(and)
        .map(step -> step.apply(SearchArgumentFactory.newBuilder().startAnd()).end().build())
        .orElse(null);
  }

  private static Step compare(Condition leaf, TypeDescription column) {
    PredicateLeaf.Type type = column == null ? null : typeOf(Kind.of(Types.toSpark(column)));
    if (type == null || leaf.values.isEmpty() || leaf.values.size() > MAX_LISTED_VALUES) {
      return null;
    }
    TypeDescription row = column.getParent();
    String name = Types.quoted(row.getFieldNames().get(Iterables.indexOf(row.getChildren(), child -> child == column)));
    Object[] values = leaf.values.stream().map(value -> literal(value, type)).toArray();
    if (Arrays.asList(values).contains(null)) {
      return null;
    }
    // Writers round the bounds of timestamps, and disagree about their zone.
    boolean widens = type == PredicateLeaf.Type.TIMESTAMP;
    Object low = widens ? new java.sql.Timestamp((Long) values[0] - MILLIS_PER_DAY) : values[0];
    Object high = widens ? new java.sql.Timestamp((Long) values[values.length - 1] + MILLIS_PER_DAY) : values[0];
    switch (leaf.operator) {
      case IN:
        return builder -> widens ? builder.between(name, type, low, high) : builder.in(name, type, values);
      case LESS:
      case AT_MOST:
        return builder -> builder.lessThanEquals(name, type, high);
      default:
        return builder -> builder.startNot().lessThan(name, type, low).end();
    }
  }

  // The bounds of floating-point numbers leave out NaN, and those of a char may or may not be padded.
  private static PredicateLeaf.Type typeOf(Kind kind) {
    switch (kind) {
      case STRING:
      case VARCHAR:
        return PredicateLeaf.Type.STRING;
      case DECIMAL:
        return PredicateLeaf.Type.DECIMAL;
      case DATE:
        return PredicateLeaf.Type.DATE;
      case TIMESTAMP_NTZ:
        return PredicateLeaf.Type.TIMESTAMP;
      default:
        return kind.isInteger() ? PredicateLeaf.Type.LONG : null;
    }
  }

  private static Object literal(Object value, PredicateLeaf.Type type) {
    switch (type) {
      case STRING:  // above that, UTF-8 and UTF-16 sort differently
        return value.toString().chars().allMatch(c -> c < Character.MIN_SURROGATE) ? value.toString() : null;
      case DECIMAL:
        return new HiveDecimalWritable(HiveDecimal.create(((Decimal) value).toJavaBigDecimal()));
      case DATE:
        return (Integer) value < 0 ? null : java.sql.Date.valueOf(LocalDate.ofEpochDay((Integer) value));
      case TIMESTAMP:
        return (Long) value < 0 ? null : (Long) value / 1000;
      default:
        return ((Number) value).longValue();
    }
  }
}
