package skep.spark.read.vector;

import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.vectorized.ColumnVector;
import org.apache.spark.sql.vectorized.ColumnarArray;
import org.apache.spark.unsafe.types.UTF8String;
import skep.spark.table.Kind;
import skep.spark.table.Times;
import skep.spark.table.ValueText;

/** Gives a primitive column of a file the type that the table has now, as storage/format/cast.h does. */
public final class Conversions {
  private Conversions() {}

  /** A value that does not fit is rounded, cut or null if {@code lenient}, and otherwise an error. */
  public static ColumnVector convert(ColumnVector source, DataType from, DataType to, boolean lenient, Origin origin) {
    if (from.equals(to)) {
      return source;
    }
    UnaryOperator<Object> conversion = between(from, to, lenient, origin);
    ColumnarArray values = new ColumnarArray(source, 0, Integer.MAX_VALUE);
    IntFunction<Object> stored = row -> values.get(row, source.dataType());
    return BoxedVector.of(to, row -> source.isNullAt(row) || lenient && conversion.apply(stored.apply(row)) == null, row -> {
      Object value = conversion.apply(stored.apply(row));
      if (value == null) {
        throw origin.misfit(stored.apply(row), to);
      }
      return value;
    });
  }

  private static UnaryOperator<Object> between(DataType from, DataType to, boolean lenient, Origin origin) {
    Kind source = Kind.of(from);
    Kind target = Kind.of(to);
    if (source.isInteger() && target.isInteger() && from.defaultSize() <= to.defaultSize()
        || source.isTimestamp() && target.isTimestamp()
        || lenient && source == Kind.INTEGER && target == Kind.DATE) {
      return value -> value;
    } else if (source == Kind.DATE && target.isTimestamp()) {
      return day -> (Integer) day * Times.MICROS_PER_DAY;
    } else if (source == Kind.BINARY && target.isText()) {
      return bytes -> ValueText.fit(UTF8String.fromBytes((byte[]) bytes), to, lenient);
    } else if (source.isText() && target.isText()) {
      return text -> ValueText.fit((UTF8String) text, to, lenient);
    } else if (source.isText() && target == Kind.BINARY) {
      return text -> ((UTF8String) text).getBytes();
    }
    Function<String, Object> parser = ValueText.parser(to, lenient);
    if (lenient && source == Kind.FLOAT && target.isNumber()) {
      return value -> parser.apply(Double.toString((Float) value));
    }
    boolean hasText = source.isNumber() || source == Kind.BOOLEAN || source == Kind.DATE || source == Kind.TIMESTAMP_NTZ;
    if (source.isNumber() && target.isNumber() || hasText && target.isText()) {
      return value -> parser.apply(ValueText.format(value, source));
    }
    throw origin.mismatch(from.sql(), to);
  }
}
