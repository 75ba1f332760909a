package skep.spark.table;

import com.google.common.base.Strings;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.time.zone.ZoneRules;
import java.util.Locale;
import java.util.TimeZone;
import java.util.function.IntUnaryOperator;
import java.util.function.LongUnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.catalyst.util.RebaseDateTime;
import skep.v1.History.HistoryPoint;

/** Spark's days and microseconds as Hive prints and stores them. */
public final class Times {
  public static final long MICROS_PER_SECOND = 1_000_000;
  public static final long MICROS_PER_DAY = 86_400 * MICROS_PER_SECOND;
  public static final int FIRST_GREGORIAN_DAY = (int) LocalDate.of(1582, 10, 15).toEpochDay();
  private static final DateTimeFormatter TEXT = new DateTimeFormatterBuilder()
      .appendPattern("uuuu-MM-dd HH:mm:ss")
      .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
      .toFormatter(Locale.ROOT);
  private static final Pattern DATE = Pattern.compile("(\\d{1,4})-(\\d\\d?)-(\\d\\d?)");
  private static final Pattern TIMESTAMP =
      Pattern.compile(DATE.pattern() + "[ T](\\d\\d?):(\\d\\d?)(?::(\\d\\d?)(?:\\.(\\d{0,9}))?)?");

  private Times() {}

  public static String format(long micros) {
    return TEXT.format(DateTimeUtils.microsToLocalDateTime(micros));
  }

  /** Ignores what follows the date. Returns null if there is none. */
  public static Integer parseDate(String text) {
    Matcher parts = DATE.matcher(text.trim());
    try {
      return parts.lookingAt() && number(parts, 1) > 0
          ? (Integer) (int) LocalDate.of(number(parts, 1), number(parts, 2), number(parts, 3)).toEpochDay() : null;
    } catch (DateTimeException e) {
      return null;
    }
  }

  /** Returns null if the text is none. */
  public static LocalDateTime parseTimestamp(String text) {
    Matcher parts = TIMESTAMP.matcher(text.trim());
    Integer day = parseDate(text);
    if (day == null || !parts.matches() || parts.group(6) == null && !text.contains("T")) {
      return null;
    }
    int nanos = parts.group(7) == null ? 0 : Integer.parseInt(Strings.padEnd(parts.group(7), 9, '0'));
    try {
      return LocalDate.ofEpochDay(day).atTime(number(parts, 4), number(parts, 5), number(parts, 6), nanos);
    } catch (DateTimeException e) {
      return null;
    }
  }

  private static int number(Matcher parts, int group) {
    return parts.group(group) == null ? 0 : Integer.parseInt(parts.group(group));
  }

  /** Moves a timestamp to another day. */
  public static long rebase(long micros, IntUnaryOperator days) {
    int day = (int) Math.floorDiv(micros, MICROS_PER_DAY);
    return day >= FIRST_GREGORIAN_DAY ? micros : micros + (days.applyAsInt(day) - day) * MICROS_PER_DAY;
  }

  /** The empty name is UTC. */
  public static ZoneId zone(String name) {
    return ZoneId.of(name.isEmpty() ? "UTC" : name, ZoneId.SHORT_IDS);
  }

  /** Undoes what Hive does to the timestamps of Parquet and Avro. The arguments are those of a FileLayout. */
  public static LongUnaryOperator toWallClock(String name, boolean legacy, boolean julian) {
    ZoneRules rules = zone(name).getRules();
    TimeZone legacyRules = TimeZone.getTimeZone(zone(name));
    return micros -> {
      long millis = Math.floorDiv(micros, 1000L);
      long wall = micros + (legacy ? legacyRules.getOffset(millis) * 1000L
          : rules.getOffset(Instant.ofEpochMilli(millis)).getTotalSeconds() * MICROS_PER_SECOND);
      return julian ? rebase(wall, RebaseDateTime::rebaseJulianToGregorianDays) : wall;
    };
  }

  public static HistoryPoint point(long micros) {
    Instant time = DateTimeUtils.microsToInstant(micros);
    HistoryPoint.Builder point = HistoryPoint.newBuilder();
    point.getTimeBuilder().setSeconds(time.getEpochSecond()).setNanos(time.getNano());
    return point.build();
  }

  public static long micros(com.google.protobuf.Timestamp time) {
    return time.getSeconds() * MICROS_PER_SECOND + time.getNanos() / 1000;
  }
}
