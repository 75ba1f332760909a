package skep.spark.read;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.hadoop.io.Text;
import org.apache.orc.TypeDescription;
import org.apache.spark.sql.types.BinaryType;
import org.apache.spark.sql.types.DataType;
import skep.spark.read.vector.Origin;
import skep.spark.table.Types;

/** Lines of JSON. Where Hive would force a value into its column's type, this refuses it. */
final class JsonPartReader extends LinePartReader {
  private static final JsonFactory JSON = JsonFactory.builder().enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS).build();

  private final boolean emptyLineIsRow;

  JsonPartReader(ReaderFactory scan, FilePart part) {
    super(scan, part);
    emptyLineIsRow = Boolean.parseBoolean(properties(part).getProperty("text.null.empty.line"));
  }

  @Override
  Object parse(Text line) throws IOException {
    try (JsonParser parser = JSON.createParser(line.getBytes(), 0, line.getLength())) {
      if (parser.nextToken() == null) {
        return emptyLineIsRow && line.getLength() == 0 ? Collections.emptyMap() : null;
      } else if (parser.currentToken() != JsonToken.START_OBJECT) {
        throw new IOException("a line is no JSON object");
      }
      return valueAt(parser);
    }
  }

  // Numbers stay text until their type is known.
  private static Object valueAt(JsonParser parser) throws IOException {
    switch (parser.currentToken()) {
      case START_OBJECT:
        Map<String, Object> members = new LinkedHashMap<>();
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
          parser.nextToken();
          members.put(name, valueAt(parser));
        }
        return members;
      case START_ARRAY:
        List<Object> elements = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          elements.add(valueAt(parser));
        }
        return elements;
      case VALUE_NULL:
        return null;
      default:
        return parser.getText();
    }
  }

  @Override
  Decoder field(TypeDescription parent, String name) {
    String byPosition = "_col" + Types.indexOf(parent.getFieldNames(), name);
    return struct -> {
      Object value = null;
      for (Map.Entry<?, ?> member : ((Map<?, ?>) struct).entrySet()) {
        if (name.equalsIgnoreCase((String) member.getKey()) || byPosition.equals(member.getKey())) {
          value = member.getValue();
        }
      }
      return value;
    };
  }

  @Override
  Decoder primitive(DataType type, Origin origin) {
    Function<String, Object> parser = parser(type, origin);
    return text -> {
      Object value = type instanceof BinaryType ? null : parser.apply((String) text);
      if (value == null) {
        throw origin.mismatch("the value " + text, type);
      }
      return value;
    };
  }
}
