package skep.spark.write;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hive.ql.exec.vector.ColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.LongColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.VectorizedRowBatch;
import org.apache.orc.CompressionKind;
import org.apache.orc.OrcFile;
import org.apache.orc.TypeDescription;
import org.apache.orc.Writer;
import org.apache.orc.impl.MemoryManagerImpl;
import org.apache.orc.impl.PhysicalFsWriter;
import org.apache.orc.impl.SchemaEvolution;
import org.apache.orc.impl.WriterImpl;
import org.apache.orc.impl.writer.WriterEncryptionVariant;
import org.apache.spark.sql.catalyst.InternalRow;
import skep.spark.read.vector.OrcVector;
import skep.spark.table.Types;
import skep.v1.EngineServiceOuterClass.BeginWriteResponse;
import skep.v1.EngineServiceOuterClass.RowId;
import skep.v1.TableOuterClass.FileFormat;

/** An ORC file of plain rows, or of insert events with the metadata that Hive needs. */
final class OrcEncoder implements Encoder, OrcFile.WriterCallback {
  private final RowId first;
  private final int[] ordinals;
  private final OrcSetter[] setters;
  private final VectorizedRowBatch batch;
  private final Writer writer;
  private final Set<Long> stripeEnds = new TreeSet<>();
  private long rows;

  /** {@code ordinals} has the place of each column in the rows. Without a {@code first} id, they are plain. */
  OrcEncoder(StagedOutput output, BeginWriteResponse write, TypeDescription columns, int[] ordinals, RowId first)
      throws IOException {
    this.first = first;
    this.ordinals = ordinals;
    TypeDescription schema = first == null ? columns : SchemaEvolution.createEventSchema(columns);
    batch = schema.createRowBatch();
    ColumnVector[] vectors = first == null ? batch.cols : OrcVector.childrenOf(batch.cols[batch.cols.length - 1]);
    boolean forTrino = write.getTable().getTrinoReaders() && write.getTable().getFormat() == FileFormat.FILE_FORMAT_ORC;
    setters = new OrcSetter[vectors.length];
    Arrays.setAll(setters, i -> new OrcSetter(vectors[i], Types.toSpark(columns.getChildren().get(i)),
        new ValueRules(columns.getFieldNames().get(i), forTrino)));
    BeginWriteResponse.OrcOptions given = write.getOrc();
    Configuration conf = new Configuration(false);
    OrcFile.WriterOptions options = OrcFile.writerOptions(conf)
        .setSchema(schema)
        .compress(CompressionKind.valueOf(given.getCompression().toUpperCase(Locale.ROOT)))
        .stripeSize(given.getStripeSize())
        .bufferSize(given.getBlockSize())
        .rowIndexStride(given.getRowIndexStride())
        .bloomFilterColumns(given.getBloomColumnsList().stream()
            .filter(columns.getFieldNames()::contains).map(Types::quoted).collect(Collectors.joining(",")))
        .bloomFilterFpp(given.getBloomFalsePositives())
        .blockPadding(false)
        .useUTCTimestamp(true)
        .setProlepticGregorian(true)
        .memory(new MemoryManagerImpl(conf))  // the JVM's would never forget the writer of a failed task
        .callback(this);
    options.physicalWriter(
        new PhysicalFsWriter(new FSDataOutputStream(output, null), options, new WriterEncryptionVariant[0]));
    writer = new WriterImpl(null, new Path("staged"), options);
  }

  @Override
  public void write(InternalRow row) throws IOException {
    for (int i = 0; i < setters.length; i++) {
      setters[i].set(batch.size, row, ordinals[i]);
    }
    if (++batch.size == batch.getMaxSize()) {
      flush();
    }
  }

  private void flush() throws IOException {
    if (first != null) {
      ((LongColumnVector) batch.cols[0]).fill(0);
      ((LongColumnVector) batch.cols[1]).fill(first.getWriteId());
      ((LongColumnVector) batch.cols[2]).fill(first.getBucket());
      Arrays.setAll(((LongColumnVector) batch.cols[3]).vector, i -> rows + i);
      ((LongColumnVector) batch.cols[4]).fill(first.getWriteId());
    }
    rows += batch.size;
    writer.addRowBatch(batch);
    batch.reset();
  }

  @Override
  public void finish() throws IOException {
    if (batch.size > 0) {
      flush();
    }
    writer.close();
  }

  // A stripe ends only between two batches.
  @Override
  public void preStripeWrite(OrcFile.WriterContext context) {
    stripeEnds.add(rows);
  }

  // This comes before the last stripe is written.
  @Override
  public void preFooterWrite(OrcFile.WriterContext context) {
    if (first != null) {
      stripeEnds.add(rows);
      addMetadata("hive.acid.key.index", stripeEnds.stream()
          .map(end -> first.getWriteId() + "," + first.getBucket() + "," + (end - 1) + ";")
          .collect(Collectors.joining()));
      addMetadata("hive.acid.stats", rows + ",0,0");
      addMetadata("hive.acid.version", "2");
    }
  }

  private void addMetadata(String key, String value) {
    writer.addUserMetadata(key, StandardCharsets.UTF_8.encode(value));
  }
}
