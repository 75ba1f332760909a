package skep.spark.read;

import java.io.IOException;
import java.time.LocalDateTime;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.function.Function;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.io.compress.CompressionCodecFactory;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.lib.input.FileSplit;
import org.apache.hadoop.mapreduce.lib.input.LineRecordReader;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;
import org.apache.orc.TypeDescription;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.TimestampNTZType;
import org.apache.spark.sql.types.TimestampType;
import skep.spark.read.vector.Origin;
import skep.spark.rpc.SkepException;
import skep.spark.table.Definition;
import skep.spark.table.Times;
import skep.spark.table.Types;
import skep.spark.table.ValueText;

/** A text file with a row in each line. The nodes are the table's types. */
abstract class LinePartReader extends RecordPartReader<TypeDescription> {
  private final LineRecordReader lines = new LineRecordReader();
  private final Deque<Text> pending = new ArrayDeque<>();  // which may turn out to be the footer
  private final int footerLines;
  private int headerLines;
  private boolean isOpen;

  LinePartReader(ReaderFactory scan, FilePart part) {
    super(scan, part);
    headerLines = Integer.parseInt(properties(part).getProperty("skip.header.line.count", "0").trim());
    footerLines = Integer.parseInt(properties(part).getProperty("skip.footer.line.count", "0").trim());
  }

  static LinePartReader of(ReaderFactory scan, FilePart part) {
    return properties(part).getProperty("serialization.lib", "").endsWith(".JsonSerDe")
        ? new JsonPartReader(scan, part) : new DelimitedPartReader(scan, part);
  }

  static Properties properties(FilePart part) {
    Properties properties = new Properties();
    part.group.plan.getPropertiesMap().forEach((name, value) -> properties.put(name.toLowerCase(Locale.ROOT), value));
    return properties;
  }

  /** Returns null for a line that is no row. */
  abstract Object parse(Text line) throws IOException;

  @Override
  public void open(Path path) throws IOException {
    Configuration conf = new Configuration(scan.storage.conf());
    conf.unset("textinputformat.record.delimiter");
    conf.unset(LineRecordReader.MAX_LINE_LENGTH);
    boolean compressed = new CompressionCodecFactory(conf).getCodec(path) != null;
    if (!compressed && path.getName().endsWith(".lzo_deflate")) {
      throw SkepException.notSupported(part + " needs Hadoop's LZO codec; add it to io.compression.codecs");
    }
    boolean whole = compressed || headerLines + footerLines > 0;
    isOpen = !whole || part.start == 0;
    if (isOpen) {
      lines.initialize(new FileSplit(path, part.start, whole ? part.file.getLength() : part.bytes(), null),
          new TaskAttemptContextImpl(conf, new TaskAttemptID()));
    }
  }

  @Override
  Object readRecord() throws IOException {
    Object row = null;
    while (row == null && isOpen && lines.nextKeyValue()) {
      if (headerLines > 0) {
        headerLines--;
      } else {
        pending.add(new Text(lines.getCurrentValue()));
        row = pending.size() > footerLines ? parse(pending.remove()) : null;
      }
    }
    return row;
  }

  @Override
  TypeDescription root() {
    return Definition.structOf(part.group.plan.getColumnsList());
  }

  @Override
  TypeDescription child(TypeDescription parent, String name) {
    List<TypeDescription> children = parent.getChildren();
    return children.get(name == null ? children.size() - 1 : Types.indexOf(parent.getFieldNames(), name));
  }

  /** The result returns null for text that is no value of the type. */
  static Function<String, Object> parser(DataType type, Origin origin) {
    if (type instanceof TimestampType) {
      throw origin.mismatch("text", type);
    } else if (!(type instanceof TimestampNTZType)) {
      return ValueText.parser(type, true);
    }
    return text -> {
      LocalDateTime time = Times.parseTimestamp(text);
      if (time == null) {
        return null;
      }
      origin.checkFraction(time.getNano());
      return DateTimeUtils.localDateTimeToMicros(time);
    };
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }
}
