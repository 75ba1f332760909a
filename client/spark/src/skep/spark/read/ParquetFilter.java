package skep.spark.read;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.apache.parquet.filter2.predicate.FilterApi;
import org.apache.parquet.filter2.predicate.FilterPredicate;
import org.apache.parquet.filter2.predicate.Operators;
import org.apache.parquet.io.api.Binary;
import org.apache.parquet.schema.LogicalTypeAnnotation;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import skep.spark.table.Condition;
import skep.spark.table.Kind;
import skep.spark.table.Times;

/** Conditions on integers, dates and strings, by which Parquet's reader skips row groups and pages. */
final class ParquetFilter {
  private ParquetFilter() {}

  static Optional<FilterPredicate> of(List<Condition> conditions, StructType declared, Map<String, Type> stored) {
    Function<Condition, FilterPredicate> compare = leaf -> !stored.containsKey(leaf.column) ? null
        : compare(leaf, Kind.of(declared.apply(leaf.column).dataType()), stored.get(leaf.column));
    return conditions.stream()
        .map(condition -> condition.translate(compare, FilterApi::and, FilterApi::or))
        .filter(Objects::nonNull)
        .reduce(FilterApi::and);
  }

  private static FilterPredicate compare(Condition leaf, Kind kind, Type type) {
    String name = type.getName();
    if (!type.isPrimitive() || name.contains(".") || leaf.values.isEmpty()) {
      return null;
    }
    if (kind == Kind.INTEGER && is(type, PrimitiveTypeName.INT32, LogicalTypeAnnotation.intType(32, true))
        || kind == Kind.DATE && is(type, PrimitiveTypeName.INT32, LogicalTypeAnnotation.dateType())
            && (Integer) leaf.values.first() > Times.FIRST_GREGORIAN_DAY) {
      return range(leaf, FilterApi.intColumn(name), Integer.class::cast);
    } else if (kind == Kind.LONG && is(type, PrimitiveTypeName.INT64, LogicalTypeAnnotation.intType(64, true))) {
      return range(leaf, FilterApi.longColumn(name), Long.class::cast);
    } else if (kind == Kind.STRING && is(type, PrimitiveTypeName.BINARY, LogicalTypeAnnotation.stringType())) {
      return range(leaf, FilterApi.binaryColumn(name), text -> Binary.fromConstantByteArray(((UTF8String) text).getBytes()));
    }
    return null;
  }

  private static boolean is(Type type, PrimitiveTypeName physical, LogicalTypeAnnotation logical) {
    return type.asPrimitiveType().getPrimitiveTypeName() == physical
        && (type.getLogicalTypeAnnotation() == null || logical.equals(type.getLogicalTypeAnnotation()));
  }

  private static <T extends Comparable<T>, C extends Operators.Column<T> & Operators.SupportsLtGt> FilterPredicate range(
      Condition leaf, C column, Function<Object, T> literal) {
    T low = literal.apply(leaf.values.first());
    T high = literal.apply(leaf.values.last());
    switch (leaf.operator) {
      case IN:
        return low.equals(high) ? FilterApi.eq(column, low)
            : FilterApi.and(FilterApi.gtEq(column, low), FilterApi.ltEq(column, high));
      case LESS:
      case AT_MOST:
        return FilterApi.ltEq(column, high);
      default:
        return FilterApi.gtEq(column, low);
    }
  }
}
