package skep.spark.read.vector;

import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.vectorized.ColumnVector;
import org.apache.spark.sql.vectorized.ColumnarArray;
import org.apache.spark.sql.vectorized.ColumnarMap;
import org.apache.spark.unsafe.types.UTF8String;
import skep.spark.table.Types;

/** A column that computes each value when it is asked for, so that a deleted row's cannot fail a query. */
public abstract class BoxedVector extends ColumnVector {
  protected BoxedVector(DataType type) {
    super(Types.withoutLengths(type));
  }

  public static BoxedVector of(DataType type, IntPredicate isNull, IntFunction<Object> values, ColumnVector... children) {
    return new BoxedVector(type) {
      @Override
      public boolean isNullAt(int row) {
        return isNull.test(row);
      }

      @Override
      protected Object value(int row) {
        return values.apply(row);
      }

      @Override
      public ColumnVector getChild(int ordinal) {
        return children[ordinal];
      }
    };
  }

  public static BoxedVector constant(DataType type, Object value) {
    return of(type, row -> value == null, row -> value);
  }

  /** An array, map or struct. */
  public static BoxedVector nested(
      DataType type, IntPredicate isNull, IntUnaryOperator offsets, IntUnaryOperator lengths, ColumnVector[] children) {
    return of(type, isNull, row -> type instanceof MapType
        ? new ColumnarMap(children[0], children[1], offsets.applyAsInt(row), lengths.applyAsInt(row))
        : new ColumnarArray(children[0], offsets.applyAsInt(row), lengths.applyAsInt(row)), children);
  }

  /** Spark's internal value of a row that is not null. */
  protected abstract Object value(int row);

  @Override
  public void close() {}

  @Override
  public boolean hasNull() {
    return true;
  }

  @Override
  public int numNulls() {
    throw new UnsupportedOperationException("Spark does not ask a scan for this");
  }

  @Override
  public boolean getBoolean(int row) {
    return !isNullAt(row) && (Boolean) value(row);
  }

  @Override
  public byte getByte(int row) {
    return number(row).byteValue();
  }

  @Override
  public short getShort(int row) {
    return number(row).shortValue();
  }

  @Override
  public int getInt(int row) {
    return number(row).intValue();
  }

  @Override
  public long getLong(int row) {
    return number(row).longValue();
  }

  @Override
  public float getFloat(int row) {
    return number(row).floatValue();
  }

  @Override
  public double getDouble(int row) {
    return number(row).doubleValue();
  }

  @Override
  public Decimal getDecimal(int row, int precision, int scale) {
    return (Decimal) valueOrNull(row);
  }

  @Override
  public UTF8String getUTF8String(int row) {
    return (UTF8String) valueOrNull(row);
  }

  @Override
  public byte[] getBinary(int row) {
    return (byte[]) valueOrNull(row);
  }

  @Override
  public ColumnarArray getArray(int row) {
    return (ColumnarArray) valueOrNull(row);
  }

  @Override
  public ColumnarMap getMap(int row) {
    return (ColumnarMap) valueOrNull(row);
  }

  @Override
  public ColumnVector getChild(int ordinal) {
    throw new UnsupportedOperationException(type + " has no fields");
  }

  // Spark copies an array of numbers whole, including its nulls.
  private Number number(int row) {
    return isNullAt(row) ? (Number) 0 : (Number) value(row);
  }

  private Object valueOrNull(int row) {
    return isNullAt(row) ? null : value(row);
  }
}
