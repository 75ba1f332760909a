package skep.spark.read;

import com.google.common.collect.Iterables;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.common.io.Closeables;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hive.ql.exec.vector.ColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.LongColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.StructColumnVector;
import org.apache.hadoop.hive.ql.exec.vector.VectorizedRowBatch;
import org.apache.hadoop.hive.ql.io.sarg.SearchArgument;
import org.apache.orc.OrcConf;
import org.apache.orc.OrcFile;
import org.apache.orc.Reader;
import org.apache.orc.StringColumnStatistics;
import org.apache.orc.TypeDescription;
import org.apache.orc.impl.RecordReaderImpl;
import skep.v1.EngineServiceOuterClass.RowId;
import skep.v1.EngineServiceOuterClass.ScanFile;

/** The batches of an ORC file with their row ids, whether it stores those or not. */
final class OrcEvents implements Closeable {
  private static final int WRITE_ID = 1;
  private static final int BUCKET = 2;
  private static final int ROW_ID = 3;
  private static final int CURRENT_WRITE_ID = 4;
  private static final int ROW = 5;

  private final ScanFile file;
  private final RowId first;
  private final RangeSet<Long> hidden = TreeRangeSet.create();
  private final Reader reader;
  private final boolean[] included;
  private final VectorizedRowBatch batch;
  private RecordReaderImpl rows;
  private long position;

  OrcEvents(FileSystem fs, Path path, ScanFile file, boolean julian) throws IOException {
    this.file = file;
    first = file.hasFirstRowId() ? file.getFirstRowId() : null;
    file.getHiddenWriteIdsList().forEach(ids -> hidden.add(Range.closed(ids.getFirst(), ids.getLast())));
    // The session's settings could have the library skip damaged rows.
    Configuration conf = new Configuration(false);
    OrcConf.PROLEPTIC_GREGORIAN_DEFAULT.setBoolean(conf, !julian);
    reader = OrcFile.createReader(path, OrcFile.readerOptions(conf)
        .filesystem(fs)
        .maxLength(file.getLength())
        .useUTCTimestamp(true)
        .convertToProlepticGregorian(true));
    included = new boolean[reader.getSchema().getMaximumId() + 1];
    batch = reader.getSchema().createRowBatch((int) Math.min(ReaderFactory.BATCH_ROWS, file.getRows() + 1));
  }

  /** The table's columns, as the file has them. */
  List<TypeDescription> columnTypes() {
    TypeDescription row = file.getHasEvents() ? reader.getSchema().getChildren().get(ROW) : reader.getSchema();
    return row.getCategory() == TypeDescription.Category.STRUCT ? row.getChildren() : Collections.singletonList(row);
  }

  ColumnVector column(int index) {
    return (file.getHasEvents() ? ((StructColumnVector) batch.cols[ROW]).fields : batch.cols)[index];
  }

  /**
   * Presto and older Trino leave out a bound of strings that is long, and the library takes a row group without a minimum
   * for one of nulls.
   */
  boolean mayLackBounds(TypeDescription type) {
    if (type.getCategory() != TypeDescription.Category.STRING && type.getCategory() != TypeDescription.Category.VARCHAR) {
      return false;
    }
    OrcFile.WriterImplementation writer = reader.getWriterVersion().getWriterImplementation();
    Object statistics = Iterables.get(Arrays.asList(reader.getStatistics()), type.getId(), null);
    if (writer == OrcFile.WriterImplementation.PRESTO || writer == OrcFile.WriterImplementation.TRINO
        || !(statistics instanceof StringColumnStatistics)) {
      return true;
    }
    StringColumnStatistics bounds = (StringColumnStatistics) statistics;
    return bounds.getNumberOfValues() > 0 && (bounds.getLowerBound() == null || bounds.getUpperBound() == null);
  }

  /** Has this node decoded, but not its children. */
  void include(TypeDescription type) {
    for (TypeDescription node = type; node != null; node = node.getParent()) {
      included[node.getId()] = true;
    }
  }

  void includeRowIds() {
    if (first == null) {
      reader.getSchema().getChildren().subList(WRITE_ID, ROW_ID + 1).forEach(this::include);
    }
  }

  /** {@code filter} may be null. */
  void start(long begin, long end, SearchArgument filter) throws IOException {
    include(hidden.isEmpty() ? reader.getSchema() : reader.getSchema().getChildren().get(CURRENT_WRITE_ID));
    rows = (RecordReaderImpl) reader.rows(
        reader.options().range(begin, end - begin).include(included).searchArgument(filter, new String[0]));
  }

  /** Empty if the file names none. */
  String writerZone() throws IOException {
    return reader.getStripes().isEmpty() ? "UTC" : rows.readStripeFooter(reader.getStripes().get(0)).getWriterTimezone();
  }

  /** Returns the number of rows, or 0 at the end. */
  int nextBatch() throws IOException {
    position = rows.getRowNumber();
    return rows.nextBatch(batch) ? batch.size : 0;
  }

  boolean isHidden(int row) {
    return file.getHiddenWriteIdsCount() > 0 && hidden.contains(value(CURRENT_WRITE_ID, row));
  }

  long writeId(int row) {
    return first != null ? first.getWriteId() : value(WRITE_ID, row);
  }

  int bucket(int row) {
    return first != null ? first.getBucket() : (int) value(BUCKET, row);
  }

  long rowId(int row) {
    return first != null ? first.getRow() + position + row : value(ROW_ID, row);
  }

  private long value(int column, int row) {
    LongColumnVector values = (LongColumnVector) batch.cols[column];
    return values.vector[values.isRepeating ? 0 : row];
  }

  @Override
  public void close() throws IOException {
    try (Reader last = reader) {
      Closeables.close(rows, false);
    }
  }
}
