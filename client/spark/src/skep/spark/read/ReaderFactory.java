package skep.spark.read;

import java.util.Arrays;
import java.util.List;
import org.apache.spark.network.util.JavaUtils;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.vectorized.ColumnarBatch;
import skep.spark.read.vector.Origin;
import skep.spark.table.Condition;
import skep.spark.table.Storage;
import skep.v1.TableOuterClass.FileFormat;

/** What a scan asks of each file. It travels to the executors. Immutable. */
public final class ReaderFactory implements PartitionReaderFactory {
  static final int BATCH_ROWS = 4096;

  final Storage storage;
  /** The columns of {@code output} that files have, with their declared types. */
  final StructType data;
  final StructType output;
  final List<Condition> conditions;
  private final FileFormat format;
  private final boolean truncatesNanoseconds;
  private final long deleteMemory;

  public ReaderFactory(
      SparkSession session, FileFormat format, StructType data, StructType output, List<Condition> conditions) {
    this.storage = new Storage(session);
    this.format = format;
    this.data = data;
    this.output = output;
    this.conditions = conditions;
    truncatesNanoseconds = Boolean.parseBoolean(session.conf().get(Origin.TRUNCATE_SETTING, "false"));
    deleteMemory = JavaUtils.byteStringAsBytes(session.conf().get("spark.skep.deleteMemory", "32m"));
  }

  public static boolean isColumnar(FileFormat format) {
    return format == FileFormat.FILE_FORMAT_ORC || format == FileFormat.FILE_FORMAT_PARQUET;
  }

  @Override
  public boolean supportColumnarReads(InputPartition split) {
    return isColumnar(format);
  }

  @Override
  public PartitionReader<ColumnarBatch> createColumnarReader(InputPartition split) {
    DeleteSet deletes = new DeleteSet(storage, deleteMemory);
    DeleteSet only = new DeleteSet(storage, deleteMemory);
    return new SplitReader<>((Split) split, storage, part -> format == FileFormat.FILE_FORMAT_ORC
        ? new OrcPartReader(this, part, deletes, only) : new ParquetPartReader(this, part));
  }

  @Override
  public PartitionReader<InternalRow> createReader(InputPartition split) {
    return new SplitReader<>((Split) split, storage, part -> format == FileFormat.FILE_FORMAT_AVRO
        ? new AvroPartReader(this, part) : LinePartReader.of(this, part));
  }

  /** The column's position in the file, or -1 if its value is a constant of the group or null. */
  int positionIn(FilePart part, String column) {
    int index = Arrays.asList(data.fieldNames()).indexOf(column);
    return index < 0 ? -1 : part.layout().getPositions(index);
  }

  Origin origin(FilePart part, String column) {
    return new Origin(part.toString(), column, part.layout(), truncatesNanoseconds);
  }
}
