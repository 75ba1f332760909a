package skep.spark.read;

import com.google.common.collect.Iterables;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.util.ArrayBasedMapData;
import org.apache.spark.sql.catalyst.util.GenericArrayData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import skep.spark.read.vector.Origin;
import skep.spark.table.Kind;
import skep.spark.table.Types;

/**
 * For formats whose library gives each row as a tree of Java's lists, maps and values.
 *
 * @param <S> what the table declares of a node in that tree
 */
abstract class RecordPartReader<S> implements PartReader<InternalRow> {
  interface Decoder extends UnaryOperator<Object> {}

  final ReaderFactory scan;
  final FilePart part;
  private List<Decoder> columns;

  RecordPartReader(ReaderFactory scan, FilePart part) {
    this.scan = scan;
    this.part = part;
  }

  /** Returns null at the end. */
  abstract Object readRecord() throws IOException;

  abstract S root();

  /** A field, or without a name the elements of an array or the values of a map. */
  abstract S child(S parent, String name);

  /** Takes a field out of a struct. */
  abstract Decoder field(S parent, String name);

  abstract Decoder primitive(DataType type, Origin origin);

  @Override
  public InternalRow read() throws IOException {
    if (columns == null) {
      columns = Arrays.stream(scan.output.fieldNames()).map(this::column).collect(Collectors.toList());
    }
    Object next = readRecord();
    return next == null ? null : row(columns, next);
  }

  private Decoder column(String name) {
    Object constant = part.group.constants.get(name);
    return scan.positionIn(part, name) < 0 ? any -> constant
        : member(root(), scan.data.apply(name), scan.origin(part, name));
  }

  private static InternalRow row(List<Decoder> fields, Object struct) {
    Object[] values = new Object[fields.size()];
    Arrays.setAll(values, i -> fields.get(i).apply(struct));
    return new GenericInternalRow(values);
  }

  private Decoder member(S parent, StructField field, Origin origin) {
    Decoder take = field(parent, field.name());
    Decoder decode = nullable(child(parent, field.name()), field.dataType(), origin);
    return struct -> decode.apply(take.apply(struct));
  }

  private Decoder nullable(S node, DataType type, Origin origin) {
    Decoder decode = decoder(node, type, origin);
    return value -> {
      try {
        return value == null ? null : decode.apply(value);
      } catch (ClassCastException e) {
        throw origin.mismatch("the value " + value, type);
      }
    };
  }

  private Decoder decoder(S node, DataType type, Origin origin) {
    if (!Kind.of(type).isNested()) {
      return primitive(type, origin);
    } else if (type instanceof StructType) {
      List<Decoder> fields =
          Arrays.stream(((StructType) type).fields()).map(field -> member(node, field, origin)).collect(Collectors.toList());
      return struct -> row(fields, struct);
    }
    Decoder element = nullable(child(node, null), Iterables.getLast(Types.children(type)), origin);
    if (type instanceof ArrayType) {
      return list -> new GenericArrayData(((List<?>) list).stream().map(element).toArray());
    }
    Decoder key = nullable(null, ((MapType) type).keyType(), origin);
    return map -> {
      Map<Object, Object> entries = new LinkedHashMap<>();
      ((Map<?, ?>) map).forEach((name, value) -> entries.putIfAbsent(key.apply(name), element.apply(value)));
      entries.remove(null);
      return new ArrayBasedMapData(
          new GenericArrayData(entries.keySet().toArray()), new GenericArrayData(entries.values().toArray()));
    };
  }
}
