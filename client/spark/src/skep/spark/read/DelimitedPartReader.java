package skep.spark.read;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.util.List;
import java.util.Properties;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hive.serde2.SerDeException;
import org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe;
import org.apache.hadoop.hive.serde2.objectinspector.ObjectInspectorUtils;
import org.apache.hadoop.io.Text;
import org.apache.orc.TypeDescription;
import org.apache.spark.sql.types.BinaryType;
import org.apache.spark.sql.types.DataType;
import skep.spark.read.vector.Origin;
import skep.spark.table.Kind;
import skep.spark.table.Types;

/** Delimited text, through the LazySimpleSerDe of the Hive that Spark comes with. */
final class DelimitedPartReader extends LinePartReader {
  private final LazySimpleSerDe serde;

  DelimitedPartReader(ReaderFactory scan, FilePart part) {
    super(scan, part);
    Properties properties = properties(part);
    List<TypeDescription> columns = root().getChildren();
    properties.put("columns", IntStream.range(0, columns.size()).mapToObj(i -> "c" + i).collect(Collectors.joining(",")));
    properties.put("columns.types", String.join(":", Lists.transform(columns, DelimitedPartReader::typeForSerde)));
    properties.put("hive.serialization.extend.nesting.levels", "true");
    if (properties.containsKey("collection.delim")) {
      properties.put("colelction.delim", properties.get("collection.delim"));  // as Hive 2 spells it
    }
    Configuration conf = new Configuration(false);
    String shortBooleans = "hive.lazysimple.extended_boolean_literal";
    conf.set(shortBooleans, properties.getProperty(shortBooleans, "false"));
    try {
      serde = new LazySimpleSerDe();
      serde.initialize(conf, properties);
    } catch (SerDeException e) {
      throw new IllegalArgumentException(e);
    }
  }

  // That Hive parses times in the JVM's zone and calendar, so it gets them as strings.
  private static String typeForSerde(TypeDescription type) {
    TypeDescription.Category category = type.getCategory();
    if (category.isPrimitive()) {
      return isParsedBySerde(Kind.of(Types.toSpark(type))) ? type.toString() : "string";
    }
    StringJoiner text = new StringJoiner(",", category.getName() + "<", ">");
    for (TypeDescription child : type.getChildren()) {
      text.add((category == TypeDescription.Category.STRUCT ? "f" + child.getId() + ":" : "") + typeForSerde(child));
    }
    return text.toString();
  }

  private static boolean isParsedBySerde(Kind kind) {
    return kind.isNumber() || kind == Kind.BOOLEAN || kind == Kind.BINARY;
  }

  @Override
  Object parse(Text line) throws IOException {
    try {
      return ObjectInspectorUtils.copyToStandardJavaObject(serde.deserialize(line), serde.getObjectInspector());
    } catch (SerDeException e) {
      throw new IOException(e);
    }
  }

  @Override
  Decoder field(TypeDescription parent, String name) {
    int position = Types.indexOf(parent.getFieldNames(), name);
    return struct -> ((List<?>) struct).get(position);
  }

  @Override
  Decoder primitive(DataType type, Origin origin) {
    Function<String, Object> parser = parser(type, origin);
    return value -> value instanceof byte[] && type instanceof BinaryType ? value : parser.apply(value.toString());
  }
}
