package skep.spark.write;

import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import com.google.common.primitives.Shorts;
import java.math.BigDecimal;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Calendar;
import java.util.GregorianCalendar;
import java.util.List;
import java.util.TimeZone;
import java.util.function.IntUnaryOperator;
import org.apache.hadoop.hive.serde2.io.TimestampWritable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.unsafe.types.UTF8String;
import skep.spark.rpc.SkepException;
import skep.spark.table.Definition;
import skep.spark.table.Kind;
import skep.spark.table.Times;
import skep.v1.TableOuterClass.Bucketing;

/** The bucket of a row, as Hive computes it. storage/table/rows/bucket_hash.cc explains the oddities. Immutable. */
final class BucketHash {
  static final int MAX_BUCKETS = 4096;

  private final int count;
  private final boolean murmur;
  private final TimeZone zone;
  private final DataType[] types;
  private final Kind[] kinds;

  BucketHash(String description) {
    String[] parts = description.split(" ");
    count = Integer.parseInt(parts[0]);
    murmur = parts[1].equals("v2");
    zone = TimeZone.getTimeZone(Times.zone(parts[2]));
    types = Arrays.stream(parts).skip(3).map(DataType::fromDDL).toArray(DataType[]::new);
    kinds = Arrays.stream(types).map(Kind::of).toArray(Kind[]::new);
  }

  /** Such as "8 v2 UTC int string". A function in a plan can have only constants as its settings. */
  static String describe(Definition table) {
    Bucketing bucketing = table.proto().getBucketing();
    String version = table.property("bucketing_version");
    List<DataType> columns = Lists.transform(bucketing.getColumnsList(), name -> table.data().apply(name).dataType());
    if (!version.matches("[12]?") || bucketing.getCount() > MAX_BUCKETS
        || columns.stream().map(Kind::of).anyMatch(kind -> kind.isNested() || kind == Kind.TIMESTAMP)) {
      throw SkepException.notSupported("cannot place rows in the buckets of " + table + "; use at most 4096 of them, "
          + "bucketing_version 1 or 2, and columns that are neither nested nor timestamps with local time zone");
    }
    return bucketing.getCount() + " v" + version + " " + Times.zone(table.property("skep.timezone.default")) + " "
        + String.join(" ", Lists.transform(columns, DataType::catalogString));
  }

  /** {@code ordinals} gives the place of each bucket column in the row. */
  int bucketOf(InternalRow row, IntUnaryOperator ordinals) {
    int hash = 0;
    for (int i = 0; i < types.length; i++) {
      int ordinal = ordinals.applyAsInt(i);
      hash = hash * 31 + (row.isNullAt(ordinal) ? 0 : hash(row, ordinal, types[i], kinds[i]));
    }
    return (hash & Integer.MAX_VALUE) % count;
  }

  private int hash(InternalRow row, int ordinal, DataType type, Kind kind) {
    switch (kind) {
      case BOOLEAN:
        return row.getBoolean(ordinal) ? 1 : 0;
      case BYTE:
        return row.getByte(ordinal);
      case SHORT:
        return murmur ? murmur3(Shorts.toByteArray(row.getShort(ordinal))) : row.getShort(ordinal);
      case INTEGER:
      case DATE:
        return murmur ? murmur3(Ints.toByteArray(row.getInt(ordinal))) : row.getInt(ordinal);
      case LONG:
        return murmur ? murmur3(Longs.toByteArray(row.getLong(ordinal))) : Long.hashCode(row.getLong(ordinal));
      case FLOAT:
        int bits = Float.floatToIntBits(row.getFloat(ordinal));
        return murmur ? murmur3(Ints.toByteArray(Float.floatToIntBits(bits))) : bits;
      case DOUBLE:
        long wide = Double.doubleToLongBits(row.getDouble(ordinal));
        return murmur ? murmur3(Longs.toByteArray(Double.doubleToLongBits(wide))) : Long.hashCode(wide);
      case DECIMAL:
        BigDecimal stripped = ((Decimal) row.get(ordinal, type)).toJavaBigDecimal().stripTrailingZeros();
        BigDecimal decimal = stripped.setScale(Math.max(0, stripped.scale()));
        return murmur ? murmur3(decimal.unscaledValue().toByteArray()) : decimal.hashCode();
      case TIMESTAMP_NTZ:
        return hashTimestamp(DateTimeUtils.microsToLocalDateTime(row.getLong(ordinal)));
      case BINARY:
        byte[] bytes = row.getBinary(ordinal);
        return hashBytes(murmur ? Arrays.copyOf(bytes, bytes.length + bytes.length / 2) : bytes, 1);
      default:
        UTF8String text = row.getUTF8String(ordinal);
        return hashBytes((kind == Kind.CHAR ? text.trimRight() : text).getBytes(), kind == Kind.STRING ? 0 : 1);
    }
  }

  private int hashBytes(byte[] bytes, int seed) {
    if (murmur) {
      return murmur3(bytes);
    }
    int hash = seed;
    for (byte one : bytes) {
      hash = hash * 31 + one;
    }
    return hash;
  }

  private int hashTimestamp(LocalDateTime time) {
    if (murmur) {
      java.sql.Timestamp instant = java.sql.Timestamp.from(time.toInstant(ZoneOffset.UTC));
      return murmur3(new TimestampWritable(instant).getBytes());
    }
    Calendar calendar = new GregorianCalendar(zone);
    calendar.clear();
    calendar.set(
        time.getYear(), time.getMonthValue() - 1, time.getDayOfMonth(), time.getHour(), time.getMinute(), time.getSecond());
    return Long.hashCode(calendar.getTimeInMillis() / 1000 << 30 | time.getNano());
  }

  private static int murmur3(byte[] bytes) {
    return org.apache.orc.util.Murmur3.hash32(bytes);
  }
}
