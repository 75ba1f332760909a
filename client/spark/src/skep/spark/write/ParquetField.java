package skep.spark.write;

import java.math.BigDecimal;
import java.time.LocalDate;
import java.time.temporal.JulianFields;
import java.util.Arrays;
import java.util.function.BiFunction;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.apache.parquet.example.data.simple.NanoTime;
import org.apache.parquet.io.api.Binary;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.GroupType;
import org.apache.parquet.schema.LogicalTypeAnnotation;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.StructType;
import skep.spark.rpc.SkepException;
import skep.spark.table.Kind;
import skep.spark.table.Times;
import skep.spark.table.Types;

/** A column or a part of it in the form that Hive 3 and 4 read. Spark's own writer follows the session's settings. */
final class ParquetField {
  private final DataType type;
  private final Kind kind;
  private final ValueRules rules;
  private final boolean int96;
  private final ParquetField[] children;
  final Type stored;

  ParquetField(String name, Type.Repetition repetition, DataType type, ValueRules rules, boolean int96) {
    this.type = type;
    this.kind = Kind.of(type);
    this.rules = rules;
    this.int96 = int96;
    String[] names = kind == Kind.STRUCT ? ((StructType) type).fieldNames()
        : kind == Kind.MAP ? new String[] {"key", "value"} : new String[] {"element"};
    children = new ParquetField[Types.children(type).size()];
    Arrays.setAll(children, i -> new ParquetField(names[i],
        kind == Kind.MAP && i == 0 ? Type.Repetition.REQUIRED : Type.Repetition.OPTIONAL,
        Types.children(type).get(i), rules, int96));
    stored = kind.isNested() ? group(name, repetition) : primitive(name, repetition);
  }

  private Type group(String name, Type.Repetition repetition) {
    Type[] fields = Arrays.stream(children).map(child -> child.stored).toArray(Type[]::new);
    return kind == Kind.STRUCT ? new GroupType(repetition, name, fields)
        : org.apache.parquet.schema.Types.buildGroup(repetition)
            .as(kind == Kind.MAP ? LogicalTypeAnnotation.mapType() : LogicalTypeAnnotation.listType())
            .addField(new GroupType(Type.Repetition.REPEATED, kind == Kind.MAP ? "key_value" : "list", fields))
            .named(name);
  }

  private Type primitive(String name, Type.Repetition repetition) {
    BiFunction<PrimitiveTypeName, LogicalTypeAnnotation, Type> make = (physical, logical) ->
        org.apache.parquet.schema.Types.primitive(physical, repetition)
            .length(kind == Kind.DECIMAL ? Decimal.minBytesForPrecision()[((DecimalType) type).precision()] : 0)
            .as(logical)
            .named(name);
    switch (kind) {
      case BYTE:
      case SHORT:
      case INTEGER:
        return make.apply(PrimitiveTypeName.INT32, LogicalTypeAnnotation.intType(8 * type.defaultSize(), true));
      case LONG:
        return make.apply(PrimitiveTypeName.INT64, null);
      case DATE:
        return make.apply(PrimitiveTypeName.INT32, LogicalTypeAnnotation.dateType());
      case DECIMAL:
        return make.apply(PrimitiveTypeName.FIXED_LEN_BYTE_ARRAY,
            LogicalTypeAnnotation.decimalType(((DecimalType) type).scale(), ((DecimalType) type).precision()));
      case TIMESTAMP_NTZ:
        return int96 ? make.apply(PrimitiveTypeName.INT96, null) : make.apply(
            PrimitiveTypeName.INT64, LogicalTypeAnnotation.timestampType(false, LogicalTypeAnnotation.TimeUnit.MICROS));
      case TIMESTAMP:
        throw SkepException.notSupported("`" + name + "` is a timestamp with local time zone; use an ORC table");
      default:
        return kind.isText() ? make.apply(PrimitiveTypeName.BINARY, LogicalTypeAnnotation.stringType())
            : make.apply(PrimitiveTypeName.valueOf(kind.name()), null);
    }
  }

  /** {@code position} is that in its group. */
  void write(RecordConsumer out, int position, SpecializedGetters from, int ordinal) {
    if (from.isNullAt(ordinal)) {
      return;
    }
    out.startField(stored.getName(), position);
    if (kind == Kind.STRUCT) {
      InternalRow struct = from.getStruct(ordinal, children.length);
      writeGroup(out, i -> children[i].write(out, i, struct, i));
    } else if (kind == Kind.MAP) {
      writeElements(out, from.getMap(ordinal).keyArray(), from.getMap(ordinal).valueArray());
    } else if (kind == Kind.ARRAY) {
      writeElements(out, from.getArray(ordinal));
    } else {
      writePrimitive(out, from, ordinal);
    }
    out.endField(stored.getName(), position);
  }

  private void writeGroup(RecordConsumer out, IntConsumer child) {
    out.startGroup();
    IntStream.range(0, children.length).forEach(child);
    out.endGroup();
  }

  private void writeElements(RecordConsumer out, ArrayData... parts) {
    String name = stored.asGroupType().getFieldName(0);
    out.startGroup();
    if (parts[0].numElements() > 0) {
      out.startField(name, 0);
      IntStream.range(0, parts[0].numElements())
          .forEach(at -> writeGroup(out, i -> children[i].write(out, i, parts[i], at)));
      out.endField(name, 0);
    }
    out.endGroup();
  }

  private void writePrimitive(RecordConsumer out, SpecializedGetters from, int ordinal) {
    switch (stored.asPrimitiveType().getPrimitiveTypeName()) {
      case BOOLEAN:
        out.addBoolean(from.getBoolean(ordinal));
        break;
      case INT32:
        int number = kind == Kind.BYTE ? from.getByte(ordinal)
            : kind == Kind.SHORT ? from.getShort(ordinal) : from.getInt(ordinal);
        out.addInteger(kind == Kind.DATE ? rules.date(number) : number);
        break;
      case INT64:
        out.addLong(kind == Kind.LONG ? from.getLong(ordinal) : rules.timestamp(from.getLong(ordinal)));
        break;
      case FLOAT:
        out.addFloat(from.getFloat(ordinal));
        break;
      case DOUBLE:
        out.addDouble(from.getDouble(ordinal));
        break;
      case INT96:
        long micros = rules.julianTimestamp(from.getLong(ordinal));
        long day = LocalDate.ofEpochDay(Math.floorDiv(micros, Times.MICROS_PER_DAY)).getLong(JulianFields.JULIAN_DAY);
        out.addBinary(new NanoTime((int) day, Math.floorMod(micros, Times.MICROS_PER_DAY) * 1000).toBinary());
        break;
      case BINARY:
        out.addBinary(Binary.fromReusedByteArray(
            kind.isText() ? rules.text(from.getUTF8String(ordinal), type).getBytes() : from.getBinary(ordinal)));
        break;
      default:
        BigDecimal decimal = ((Decimal) from.get(ordinal, type)).toJavaBigDecimal().setScale(((DecimalType) type).scale());
        byte[] digits = decimal.unscaledValue().toByteArray();
        byte[] padded = new byte[stored.asPrimitiveType().getTypeLength()];
        Arrays.fill(padded, (byte) (digits[0] >> 7));
        System.arraycopy(digits, 0, padded, padded.length - digits.length, digits.length);
        out.addBinary(Binary.fromConstantByteArray(padded));
    }
  }
}
