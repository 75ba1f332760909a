package skep.spark.read.vector;

import org.apache.hadoop.hive.ql.exec.vector.BytesColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.ColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.DecimalColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.DoubleColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.ListColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.LongColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.MapColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.MultiValuedColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.StructColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.TimestampColumnVector;
import org.apache.hadoop.hive.serde2.io.HiveDecimalWritable;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.unsafe.types.UTF8String;
import skep.spark.table.Kind;
import skep.spark.table.Types;

/**
 * Shows Spark a column of ORC's vectorized reader, without a copy. Spark's own view is not public, cannot skip rows, and
 * takes timestamps for instants in the JVM's zone.
 */
public final class OrcVector extends BoxedVector {
  private final ColumnVector data;
  private final int[] rows;
  private final Origin origin;

  private OrcVector(DataType type, ColumnVector data, int[] rows, Origin origin) {
    super(type);
    this.data = data;
    this.rows = rows;
    this.origin = origin;
  }

  /** Row i of the result is row {@code rows[i]} of {@code data}, or row i if that is null. */
  public static BoxedVector of(ColumnVector data, DataType stored, DataType wanted, int[] rows, Origin origin) {
    OrcVector own = new OrcVector(stored, data, rows, origin);
    if (!Kind.of(wanted).isNested()) {
      return (BoxedVector) Conversions.convert(own, stored, wanted, false, origin);
    }
    boolean isStruct = data instanceof StructColumnVector;
    ColumnVector[] parts = childrenOf(data);
    int[] sources = Types.matchChildren(stored, wanted);
    BoxedVector[] children = new BoxedVector[sources.length];
    for (int i = 0; i < sources.length; i++) {
      DataType type = Types.children(wanted).get(i);
      children[i] = sources[i] < 0 ? constant(type, null)
          : of(parts[sources[i]], Types.children(stored).get(sources[i]), type, isStruct ? rows : null, origin);
    }
    return nested(wanted, own::isNullAt, row -> (int) ((MultiValuedColumnVector) data).offsets[own.index(row)],
        row -> (int) ((MultiValuedColumnVector) data).lengths[own.index(row)], children);
  }

  public static ColumnVector[] childrenOf(ColumnVector data) {
    if (data instanceof MapColumnVector) {
      return new ColumnVector[] {((MapColumnVector) data).keys, ((MapColumnVector) data).values};
    }
    return data instanceof ListColumnVector ? new ColumnVector[] {((ListColumnVector) data).child}
        : ((StructColumnVector) data).fields;
  }

  private int index(int row) {
    return data.isRepeating ? 0 : rows == null ? row : rows[row];
  }

  @Override
  public boolean hasNull() {
    return !data.noNulls;
  }

  @Override
  public boolean isNullAt(int row) {
    return !data.noNulls && data.isNull[index(row)];
  }

  @Override
  public boolean getBoolean(int row) {
    return getInt(row) != 0;
  }

  @Override
  public byte getByte(int row) {
    return (byte) getInt(row);
  }

  @Override
  public short getShort(int row) {
    return (short) getInt(row);
  }

  @Override
  public int getInt(int row) {
    return (int) ((LongColumnVector) data).vector[index(row)];
  }

  @Override
  public long getLong(int row) {
    if (data instanceof LongColumnVector) {
      return ((LongColumnVector) data).vector[index(row)];
    } else if (isNullAt(row)) {
      return 0;
    }
    long millis = ((TimestampColumnVector) data).time[index(row)];
    int nanos = ((TimestampColumnVector) data).nanos[index(row)];
    origin.checkFraction(nanos);
    if (millis < 0 && nanos > 0 && nanos < 1_000_000 && origin.layout.getCutsEveryFraction()) {
      millis -= 1000;
    }
    return millis * 1000 + Math.floorDiv(nanos % 1_000_000, 1000);
  }

  @Override
  public float getFloat(int row) {
    return (float) getDouble(row);
  }

  @Override
  public double getDouble(int row) {
    return ((DoubleColumnVector) data).vector[index(row)];
  }

  @Override
  public Decimal getDecimal(int row, int precision, int scale) {
    if (isNullAt(row)) {
      return null;
    }
    HiveDecimalWritable value = ((DecimalColumnVector) data).vector[index(row)];
    boolean fitsLong = precision <= Decimal.MAX_LONG_DIGITS() && value.scale() <= scale
        && value.precision() - value.scale() <= precision - scale;
    return fitsLong ? Decimal.createUnsafe(value.serialize64(scale), precision, scale)
        : Decimal.apply(value.getHiveDecimal().bigDecimalValue(), precision, scale);
  }

  @Override
  public UTF8String getUTF8String(int row) {
    BytesColumnVector bytes = (BytesColumnVector) data;
    int i = index(row);
    return isNullAt(row) ? null : UTF8String.fromBytes(bytes.vector[i], bytes.start[i], bytes.length[i]);
  }

  @Override
  protected Object value(int row) {
    return getUTF8String(row).copy().getBytes();
  }
}
