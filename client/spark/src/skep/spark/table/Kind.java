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
    String name = withoutDefaultCollation(type.typeName());
    return BY_NAME.getOrDefault(name.replaceFirst("^(decimal|char|varchar)\\([\\d,]+\\)$", "$1"), OTHER);
  }

  /** Spark 4.3 keeps it in the name of a type where a statement has it, as SHOW CREATE TABLE does. */
  static String withoutDefaultCollation(String type) {
    return type.replace(" collate UTF8_BINARY", "");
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
