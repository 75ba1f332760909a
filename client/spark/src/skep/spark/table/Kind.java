package skep.spark.table;

import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.spark.sql.types.DataType;

/** The types of Spark that Hive has too, for switch statements. */
public enum Kind {
  BOOLEAN, BYTE, SHORT, INTEGER, LONG, FLOAT, DOUBLE, DECIMAL, STRING, CHAR, VARCHAR, BINARY, DATE, TIMESTAMP_NTZ, TIMESTAMP,
  ARRAY, MAP, STRUCT, OTHER;

  private static final Map<String, Kind> BY_NAME =
      Arrays.stream(values()).collect(Collectors.toMap(kind -> kind.name().toLowerCase(Locale.ROOT), kind -> kind));

  /** Too slow to be called for each value. */
  public static Kind of(DataType type) {
    return BY_NAME.getOrDefault(type.typeName().replaceFirst("^(decimal|char|varchar)\\([\\d,]+\\)$", "$1"), OTHER);
  }

  public boolean isInteger() {
    return this == BYTE || this == SHORT || this == INTEGER || this == LONG;
  }

  public boolean isNumber() {
    return isInteger() || this == FLOAT || this == DOUBLE || this == DECIMAL;
  }

  public boolean isText() {
    return this == STRING || this == CHAR || this == VARCHAR;
  }

  public boolean isTimestamp() {
    return this == TIMESTAMP || this == TIMESTAMP_NTZ;
  }

  public boolean isNested() {
    return this == ARRAY || this == MAP || this == STRUCT;
  }
}
