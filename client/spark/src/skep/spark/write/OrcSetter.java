package skep.spark.write;

import java.util.Arrays;
import org.apache.hadoop.hive.common.type.HiveDecimal;
import org.apache.hadoop.hive.ql.exec.vector.BytesColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.ColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.DateColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.DecimalColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.DoubleColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.LongColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.MultiValuedColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.TimestampColumnVector;
import org.apache.hadoop.hive.serde2.io.HiveDecimalWritable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.DecimalType;
import skep.spark.read.vector.OrcVector;
import skep.spark.table.Kind;
import skep.spark.table.Times;
import skep.spark.table.Types;

/** Copies Spark's values into a column of an ORC batch. */
final class OrcSetter {
  private final ColumnVector vector;
  private final DataType type;
  private final Kind kind;
  private final ValueRules rules;
  private final OrcSetter[] children;

  OrcSetter(ColumnVector vector, DataType type, ValueRules rules) {
    this.vector = vector;
    this.type = type;
    this.kind = Kind.of(type);
    this.rules = rules;
    children = new OrcSetter[Types.children(type).size()];
    Arrays.setAll(children, i -> new OrcSetter(OrcVector.childrenOf(vector)[i], Types.children(type).get(i), rules));
    if (kind == Kind.DATE) {
      ((DateColumnVector) vector).changeCalendar(true, false);
    } else if (kind.isTimestamp()) {
      ((TimestampColumnVector) vector).changeCalendar(true, false);
      ((TimestampColumnVector) vector).setIsUTC(true);
    }
  }

  void set(int row, SpecializedGetters from, int ordinal) {
    if (from.isNullAt(ordinal)) {
      vector.noNulls = false;
      vector.isNull[row] = true;
      return;
    }
    switch (kind) {
      case FLOAT:
      case DOUBLE:
        ((DoubleColumnVector) vector).vector[row] = kind == Kind.FLOAT ? from.getFloat(ordinal) : from.getDouble(ordinal);
        break;
      case DECIMAL:
        setDecimal(row, from.getDecimal(ordinal, ((DecimalType) type).precision(), ((DecimalType) type).scale()));
        break;
      case STRING:
      case CHAR:
      case VARCHAR:
        ((BytesColumnVector) vector).setVal(row, rules.text(from.getUTF8String(ordinal), type).getBytes());
        break;
      case BINARY:
        ((BytesColumnVector) vector).setVal(row, from.getBinary(ordinal));
        break;
      case TIMESTAMP:
      case TIMESTAMP_NTZ:
        long micros = rules.orcTimestamp(from.getLong(ordinal));
        ((TimestampColumnVector) vector).time[row] = Math.floorDiv(micros, 1000L);
        ((TimestampColumnVector) vector).nanos[row] = (int) Math.floorMod(micros, Times.MICROS_PER_SECOND) * 1000;
        break;
      case ARRAY:
        setElements(row, from.getArray(ordinal));
        break;
      case MAP:
        setElements(row, from.getMap(ordinal).keyArray(), from.getMap(ordinal).valueArray());
        break;
      case STRUCT:
        InternalRow struct = from.getStruct(ordinal, children.length);
        for (int i = 0; i < children.length; i++) {
          children[i].set(row, struct, i);
        }
        break;
      default:
        ((LongColumnVector) vector).vector[row] = integer(from, ordinal);
    }
  }

  private long integer(SpecializedGetters from, int ordinal) {
    switch (kind) {
      case BOOLEAN:
        return from.getBoolean(ordinal) ? 1 : 0;
      case BYTE:
        return from.getByte(ordinal);
      case SHORT:
        return from.getShort(ordinal);
      case INTEGER:
        return from.getInt(ordinal);
      case DATE:
        return rules.date(from.getInt(ordinal));
      default:
        return from.getLong(ordinal);
    }
  }

  private void setDecimal(int row, Decimal value) {
    HiveDecimalWritable to = ((DecimalColumnVector) vector).vector[row];
    if (value.precision() <= Decimal.MAX_LONG_DIGITS()) {
      to.setFromLongAndScale(value.toUnscaledLong(), value.scale());
    } else {
      to.set(HiveDecimal.create(value.toJavaBigDecimal()));
    }
  }

  private void setElements(int row, ArrayData... parts) {
    MultiValuedColumnVector list = (MultiValuedColumnVector) vector;
    int first = list.childCount;
    int count = parts[0].numElements();
    list.offsets[row] = first;
    list.lengths[row] = count;
    list.childCount += count;
    for (int part = 0; part < parts.length; part++) {
      OrcSetter child = children[part];
      if (child.vector.isNull.length < list.childCount) {
        child.vector.ensureSize(2 * list.childCount, true);
      }
      for (int i = 0; i < count; i++) {
        child.set(first + i, parts[part], i);
      }
    }
  }
}
