package skep.spark.write;

import com.google.common.io.Closeables;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.apache.orc.TypeDescription;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DeltaWriter;
import org.apache.spark.sql.connector.write.DeltaWriterFactory;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import skep.spark.table.Definition;
import skep.spark.table.Kind;
import skep.spark.table.Storage;
import skep.spark.table.ValueText;
import skep.v1.EngineServiceOuterClass.BeginWriteResponse;
import skep.v1.EngineServiceOuterClass.FinishWriteRequest;
import skep.v1.EngineServiceOuterClass.RowId;
import skep.v1.EngineServiceOuterClass.StagedFile;
import skep.v1.TableOuterClass.Bucketing;
import skep.v1.TableOuterClass.FileFormat;

/**
 * One attempt of a task. Its files have names of their own, and count only if Spark hands its result to the driver. Its
 * rows come sorted by partition and bucket.
 */
final class TaskWriter implements DeltaWriter<InternalRow> {
  private static final String DELETES = "struct<partition:string,write_id:bigint,bucket:int,row:bigint>";

  /** Travels to the executors. */
  static final class Factory implements DeltaWriterFactory, StreamingDataWriterFactory {
    private final Storage storage;
    private final BeginWriteResponse write;
    private final Definition table;
    private final RowRules rules;

    /** {@code rules} is null if there are only deletes. */
    Factory(Storage storage, BeginWriteResponse write, Definition table, RowRules rules) {
      this.storage = storage;
      this.write = write;
      this.table = table;
      this.rules = rules;
    }

    @Override
    public TaskWriter createWriter(int task, long attempt) {
      return new TaskWriter(this, task, attempt);
    }

    @Override
    public TaskWriter createWriter(int task, long attempt, long epoch) {
      return createWriter(task, attempt);
    }
  }

  static final class Result implements WriterCommitMessage {
    /** Has only files and deletes. */
    final FinishWriteRequest files;

    Result(FinishWriteRequest files) {
      this.files = files;
    }
  }

  private final Factory job;
  private final int task;
  private final long attempt;
  private final FinishWriteRequest.Builder result = FinishWriteRequest.newBuilder();
  private BucketHash hash;
  private int[] bucketOrdinals;
  private int[] keyOrdinals;
  private Object[] keys;  // of the last row
  private List<String> partition = Collections.emptyList();
  private StagedFile.Builder file;
  private StagedOutput output;
  private Encoder encoder;
  private long rows;
  private StagedOutput deleteOutput;
  private Encoder deleteEncoder;

  private TaskWriter(Factory job, int task, long attempt) {
    this.job = job;
    this.task = task;
    this.attempt = attempt;
    if (job.rules != null) {
      Bucketing bucketing = job.table.proto().getBucketing();
      hash = bucketing.getCount() == 0 ? null : new BucketHash(BucketHash.describe(job.table));
      bucketOrdinals = job.rules.ordinals(bucketing.getColumnsList());
      keyOrdinals = job.rules.ordinals(Arrays.asList(job.table.keys().fieldNames()));
      keys = new Object[keyOrdinals.length];
      partition = Collections.nCopies(keys.length, "");
    }
  }

  @Override
  public void insert(InternalRow row) throws IOException {
    job.rules.check(row);
    // Without buckets, the task's number makes the row ids unique.
    int bucket = hash == null ? task % BucketHash.MAX_BUCKETS : hash.bucketOf(row, i -> bucketOrdinals[i]);
    if (entersPartition(row) || file == null || file.getBucket() != bucket) {
      finishFile();
      beginFile(bucket, hash == null ? task / BucketHash.MAX_BUCKETS : 0);
    }
    encoder.write(row);
    rows++;
  }

  private boolean entersPartition(InternalRow row) {
    List<String> before = partition;
    for (int i = 0; i < keys.length; i++) {
      Object value = job.rules.value(row, keyOrdinals[i]);
      if (!Objects.deepEquals(value, keys[i])) {
        keys[i] = InternalRow.copyValue(value);
        String text = value == null ? "" : ValueText.format(value, Kind.of(job.table.keys().fields()[i].dataType()));
        partition = new ArrayList<>(partition);
        partition.set(i, text.equals(Definition.NULL_PARTITION) ? "" : text);
      }
    }
    return partition != before && !partition.equals(before);
  }

  private void beginFile(int bucket, int statement) throws IOException {
    Definition table = job.table;
    file = StagedFile.newBuilder().addAllPartitionValues(partition).setBucket(bucket).setStatementId(statement);
    String name = attempt + "-" + result.getFilesCount();
    output = StagedOutput.create(job.storage, job.write, name, table.partitionNamed(partition));
    rows = 0;
    int[] ordinals = job.rules.ordinals(Arrays.asList(table.data().fieldNames()));
    int property = 1 << 29 | bucket << 16 | statement;  // version 1 of Hive's BucketCodec
    RowId first = RowId.newBuilder().setWriteId(job.write.getWriteId()).setBucket(property).build();
    encoder = job.write.getFormat() == FileFormat.FILE_FORMAT_PARQUET
        ? new ParquetEncoder(output, table, ordinals, job.write.getInt96Timestamps())
        : new OrcEncoder(output, job.write, Definition.structOf(table.proto().getColumnsList()), ordinals,
            table.hasRowIds() ? first : null);
  }

  private void finishFile() throws IOException {
    if (file != null) {
      encoder.finish();
      result.addFiles(file.setFile(output.result()).setRows(rows));
    }
  }

  @Override
  public void delete(InternalRow metadata, InternalRow id) throws IOException {
    if (deleteEncoder == null) {
      deleteOutput = StagedOutput.create(job.storage, job.write, attempt + "-deletes", "");
      int[] ordinals = {0, 1, 2, 3};
      deleteEncoder = new OrcEncoder(deleteOutput, job.write, TypeDescription.fromString(DELETES), ordinals, null);
    }
    deleteEncoder.write(id);
  }

  @Override
  public void update(InternalRow metadata, InternalRow id, InternalRow row) throws IOException {
    delete(metadata, id);
    insert(row);
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    finishFile();
    if (deleteEncoder != null) {
      deleteEncoder.finish();
      result.addDeletes(deleteOutput.result());
    }
    return new Result(result.build());
  }

  /** The files go with the write's directory. */
  @Override
  public void abort() {}

  @Override
  public void close() throws IOException {
    Closeables.close(output, true);
    Closeables.close(deleteOutput, true);
  }
}
