package skep.spark.write;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Lists;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.parquet.hadoop.ParquetWriter;
import org.apache.parquet.hadoop.api.WriteSupport;
import org.apache.parquet.hadoop.metadata.CompressionCodecName;
import org.apache.parquet.hadoop.util.HadoopStreams;
import org.apache.parquet.io.OutputFile;
import org.apache.parquet.io.PositionOutputStream;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.Type;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.StructField;
import skep.spark.rpc.SkepException;
import skep.spark.table.Definition;

/** A Parquet file, with the metadata that tells Hive its zone and calendar. */
final class ParquetEncoder extends ParquetWriter.Builder<InternalRow, ParquetEncoder> implements Encoder {
  private static final Map<String, String> METADATA =
      ImmutableMap.of("writer.time.zone", "UTC", "writer.date.proleptic", "true", "writer.zone.conversion.legacy", "false");

  private final List<ParquetField> columns = new ArrayList<>();
  private final int[] ordinals;
  private final ParquetWriter<InternalRow> writer;

  ParquetEncoder(StagedOutput output, Definition table, int[] ordinals, boolean int96) throws IOException {
    super(new Target(new FSDataOutputStream(output, null)));
    this.ordinals = ordinals;
    for (StructField field : table.data().fields()) {
      ValueRules rules = new ValueRules(field.name(), false);
      columns.add(new ParquetField(field.name(), Type.Repetition.OPTIONAL, field.dataType(), rules, int96));
    }
    String codec = table.property("parquet.compression");
    if (!codec.matches("(?i)|snappy|gzip|zstd|uncompressed")) {
      throw SkepException.invalid("parquet.compression of " + table + " is " + codec + "; use snappy, gzip or zstd");
    }
    writer = withCompressionCodec(CompressionCodecName.fromConf(codec.isEmpty() ? "snappy" : codec)).build();
  }

  @Override
  public void write(InternalRow row) throws IOException {
    writer.write(row);
  }

  @Override
  public void finish() throws IOException {
    writer.close();
  }

  @Override
  protected ParquetEncoder self() {
    return this;
  }

  @Override
  protected WriteSupport<InternalRow> getWriteSupport(Configuration conf) {
    return new WriteSupport<InternalRow>() {
      private RecordConsumer out;

      @Override
      public WriteContext init(Configuration ignored) {
        return new WriteContext(new MessageType("hive_schema", Lists.transform(columns, column -> column.stored)), METADATA);
      }

      @Override
      public void prepareForWrite(RecordConsumer consumer) {
        out = consumer;
      }

      @Override
      public void write(InternalRow row) {
        out.startMessage();
        for (int i = 0; i < ordinals.length; i++) {
          columns.get(i).write(out, i, row, ordinals[i]);
        }
        out.endMessage();
      }
    };
  }

  private static final class Target implements OutputFile {
    private final FSDataOutputStream stream;

    Target(FSDataOutputStream stream) {
      this.stream = stream;
    }

    @Override
    public PositionOutputStream create(long blockSize) {
      return HadoopStreams.wrap(stream);
    }

    @Override
    public PositionOutputStream createOrOverwrite(long blockSize) {
      return create(blockSize);
    }

    @Override
    public boolean supportsBlockSize() {
      return false;
    }

    @Override
    public long defaultBlockSize() {
      return 0;
    }
  }
}
