package skep.spark.read;

import com.google.common.collect.Lists;
import com.google.common.io.Closeables;
import java.io.EOFException;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.file.DataFileReader;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericEnumSymbol;
import org.apache.avro.generic.GenericFixed;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.mapred.FsInput;
import org.apache.hadoop.fs.Path;
import org.apache.spark.network.util.JavaUtils;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.catalyst.util.RebaseDateTime;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.unsafe.types.UTF8String;
import skep.spark.read.vector.Origin;
import skep.spark.rpc.SkepException;
import skep.spark.table.Kind;
import skep.spark.table.Times;
import skep.spark.table.Types;
import skep.spark.table.ValueText;
import skep.v1.EngineServiceOuterClass.FileLayout;

/** An Avro file. The nodes are those of the table's own schema, or null. */
final class AvroPartReader extends RecordPartReader<Schema> {
  private static final GenericData MODEL = new GenericData();

  static {
    Stream.of(new org.apache.avro.Conversions.DecimalConversion(),
        new TimeConversions.DateConversion(),
        new TimeConversions.TimestampMillisConversion(),
        new TimeConversions.TimestampMicrosConversion(),
        new TimeConversions.LocalTimestampMillisConversion(),
        new TimeConversions.LocalTimestampMicrosConversion()).forEach(MODEL::addLogicalTypeConversion);
  }

  private FsInput input;
  private DataFileReader<Object> records;

  AvroPartReader(ReaderFactory scan, FilePart part) {
    super(scan, part);
  }

  @Override
  public void open(Path path) throws IOException {
    input = new FsInput(path, scan.storage.fileSystem(path));
    records = new DataFileReader<>(input, new GenericDatumReader<>(null, null, MODEL));
    if (records.getSchema().toString().contains("timestamp-nanos\"")) {
      throw SkepException.notSupported(part + " has timestamps in nanoseconds, which Spark lacks; use skepctl");
    }
    records.sync(part.start);
  }

  @Override
  Object readRecord() throws IOException {
    if (records.pastSync(part.end)) {
      return null;
    } else if (!records.hasNext()) {
      throw new EOFException("it ends within a block");
    }
    return records.next();
  }

  @Override
  Schema root() {
    String json = part.group.plan.getAvroSchema();
    return json.isEmpty() ? null : new Schema.Parser().setValidateDefaults(false).parse(json);
  }

  @Override
  Schema child(Schema parent, String name) {
    Schema child = null;
    if (name != null) {
      child = find(parent, name) == null ? null : find(parent, name).schema();
    } else if (parent != null) {
      child = parent.getType() == Schema.Type.MAP ? parent.getValueType() : parent.getElementType();
    }
    return child == null || !child.isUnion() ? child
        : child.getTypes().stream().filter(branch -> !branch.isNullable()).findFirst().orElse(null);
  }

  private static Schema.Field find(Schema struct, String name) {
    if (struct == null) {
      return null;
    }
    int index = Types.indexOf(Lists.transform(struct.getFields(), Schema.Field::name), name);
    return index < 0 ? null : struct.getFields().get(index);
  }

  @Override
  Decoder field(Schema parent, String name) {
    Schema.Field declared = find(parent, name);
    Set<String> aliases = declared == null ? Collections.emptySet() : declared.aliases();
    Map<Schema, Optional<Schema.Field>> found = new IdentityHashMap<>();
    return value -> {
      GenericRecord struct = (GenericRecord) value;
      Optional<Schema.Field> stored = found.computeIfAbsent(struct.getSchema(), schema ->
          Stream.concat(aliases.stream().map(schema::getField), Stream.of(find(schema, name)))
              .filter(Objects::nonNull)
              .findFirst());
      if (stored.isPresent()) {
        return struct.get(stored.get().pos());
      }
      return declared != null && declared.hasDefaultValue() ? MODEL.getDefaultValue(declared) : null;
    };
  }

  // As in Hive, the table's type decides whether a number is a date or a timestamp.
  @Override
  Decoder primitive(DataType type, Origin origin) {
    FileLayout layout = origin.layout;
    Kind kind = Kind.of(type);
    Function<String, Object> parser = ValueText.parser(type, true);
    switch (kind) {
      case BOOLEAN:
        return Boolean.class::cast;
      case BINARY:
        return AvroPartReader::bytesOf;
      case DATE:
        return value -> {
          int day = value instanceof LocalDate ? (int) ((LocalDate) value).toEpochDay() : (Integer) value;
          return layout.getJulianDates() ? RebaseDateTime.rebaseJulianToGregorianDays(day) : day;
        };
      case TIMESTAMP_NTZ:
        LongUnaryOperator shift = Times.toWallClock(layout.getZone(), layout.getLegacyZone(), layout.getJulianTimestamps());
        return value -> value instanceof LocalDateTime ? DateTimeUtils.localDateTimeToMicros((LocalDateTime) value)
            : shift.applyAsLong(value instanceof Instant ? DateTimeUtils.instantToMicros((Instant) value)
                : Math.multiplyExact((Long) value, 1000L));
      case TIMESTAMP:
        throw origin.mismatch("Avro's timestamps", type);
      default:
        return kind.isText() ? value -> ValueText.fit(UTF8String.fromBytes(bytesOf(value)), type, true)
            : value -> parser.apply(value instanceof Float ? Double.toString((Float) value) : ((Number) value).toString());
    }
  }

  private static byte[] bytesOf(Object value) {
    if (value instanceof CharSequence || value instanceof GenericEnumSymbol || value instanceof Number) {
      String text = value instanceof BigDecimal ? ((BigDecimal) value).stripTrailingZeros().toPlainString() : "" + value;
      return text.getBytes(StandardCharsets.UTF_8);
    }
    return value instanceof GenericFixed ? ((GenericFixed) value).bytes()
        : JavaUtils.bufferToArray(((ByteBuffer) value).duplicate());
  }

  @Override
  public void close() throws IOException {
    Closeables.close(input, false);
  }
}
