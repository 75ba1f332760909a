package skep.spark.table;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.function.Function;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.types.CharType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.unsafe.types.UTF8String;

/** Spark's internal values of primitive types as Hive's text, and back. */
public final class ValueText {
  private ValueText() {}

  public static String format(Object value, Kind kind) {
    switch (kind) {
      case DATE:
        return LocalDate.ofEpochDay((Integer) value).toString();
      case TIMESTAMP_NTZ:
        return Times.format((Long) value);
      case DECIMAL:
        return ((Decimal) value).toJavaBigDecimal().stripTrailingZeros().toPlainString();
      case CHAR:
        return ((UTF8String) value).trimRight().toString();
      case BINARY:
        return new String((byte[]) value, StandardCharsets.UTF_8);
      default:
        return value.toString();
    }
  }

  /** The result returns null for text that does not fit. If it {@code shortens}, it rounds decimals and cuts strings. */
  public static Function<String, Object> parser(DataType type, boolean shortens) {
    Kind kind = Kind.of(type);
    return text -> {
      try {
        return parse(text, type, kind, shortens);
      } catch (NumberFormatException | ArithmeticException e) {
        return null;
      }
    };
  }

  private static Object parse(String text, DataType type, Kind kind, boolean shortens) {
    switch (kind) {
      case BOOLEAN:
        return text.matches("(?i)true|false") ? Boolean.valueOf(text) : null;
      case BYTE:
        return new BigDecimal(text).byteValueExact();
      case SHORT:
        return new BigDecimal(text).shortValueExact();
      case INTEGER:
        return new BigDecimal(text).intValueExact();
      case LONG:
        return new BigDecimal(text).longValueExact();
      case FLOAT:
        Float number = Float.valueOf(text);
        return number.isInfinite() && !text.endsWith("Infinity") ? null : number;
      case DOUBLE:
        return Double.valueOf(text);
      case DECIMAL:
        DecimalType decimal = (DecimalType) type;
        BigDecimal scaled =
            new BigDecimal(text).setScale(decimal.scale(), shortens ? RoundingMode.HALF_UP : RoundingMode.UNNECESSARY);
        return scaled.precision() > decimal.precision() ? null : Decimal.apply(scaled, decimal.precision(), decimal.scale());
      case DATE:
        return Times.parseDate(text);
      case TIMESTAMP_NTZ:
        LocalDateTime time = Times.parseTimestamp(text.contains(":") ? text : text + " 00:00:00");
        return time == null || time.getNano() % 1000 != 0 ? null : (Long) DateTimeUtils.localDateTimeToMicros(time);
      case BINARY:
        return text.getBytes(StandardCharsets.UTF_8);
      default:
        return kind.isText() ? fit(UTF8String.fromString(text), type, shortens) : null;
    }
  }

  /** Returns null if the text is too long. A char loses its padding. */
  public static UTF8String fit(UTF8String text, DataType type, boolean shortens) {
    UTF8String value = type instanceof CharType ? text.trimRight() : text;
    int limit = Types.maxLength(type);
    if (value.numBytes() <= limit || value.numChars() <= limit) {
      return value;
    }
    return shortens ? value.substring(0, limit) : null;
  }
}
