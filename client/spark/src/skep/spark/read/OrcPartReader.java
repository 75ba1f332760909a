package skep.spark.read;

import com.google.common.io.Closeables;
import java.io.IOException;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TimeZone;
import java.util.function.IntToLongFunction;
import org.apache.hadoop.fs.Path;
import org.apache.orc.TypeDescription;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.vectorized.ColumnVector;
import org.apache.spark.sql.vectorized.ColumnarBatch;
import skep.spark.read.vector.BoxedVector;
import skep.spark.read.vector.OrcVector;
import skep.spark.rpc.SkepException;
import skep.spark.table.Times;
import skep.spark.table.Types;
import skep.v1.EngineServiceOuterClass.FileGroup;

/** The live rows of an ORC file. */
final class OrcPartReader implements PartReader<ColumnarBatch> {
  private final ReaderFactory scan;
  private final FilePart part;
  private final DeleteSet deletes;
  private final DeleteSet only;
  private final int[] live = new int[ReaderFactory.BATCH_ROWS];
  private final Map<String, TypeDescription> unconverted = new HashMap<>();
  private OrcEvents events;
  private ColumnarBatch batch;
  private boolean hasTimestamps;

  OrcPartReader(ReaderFactory scan, FilePart part, DeleteSet deletes, DeleteSet only) {
    this.scan = scan;
    this.part = part;
    this.deletes = deletes;
    this.only = only;
  }

  @Override
  public void open(Path path) throws IOException {
    FileGroup group = part.group.proto;
    deletes.moveTo(part, group.getDeletesList());
    only.moveTo(part, group.getOnlyList());
    events = new OrcEvents(scan.storage.fileSystem(path), path, part.file, part.layout().getJulianDates());
    if (group.getDeletesCount() + group.getOnlyCount() > 0) {
      events.includeRowIds();
    }
    batch = new ColumnarBatch(Arrays.stream(scan.output.fields()).map(this::column).toArray(ColumnVector[]::new));
    events.start(part.start, part.end, OrcFilter.of(scan.conditions, this::comparable));
    ZoneId zone = Times.zone(part.layout().getZone());
    if (hasTimestamps && !TimeZone.getDefault().hasSameRules(TimeZone.getTimeZone(zone)) && events.writerZone().isEmpty()) {
      throw SkepException.notSupported(part + " names no time zone, so Spark would read it in its JVM's instead of " + zone
          + "; run a major compaction, or start the executors with -Duser.timezone=" + zone);
    }
  }

  /** Null unless the column's statistics can be compared with the table's values. */
  private TypeDescription comparable(String column) {
    TypeDescription type = unconverted.get(column);
    return type == null || events.mayLackBounds(type) ? null : type;
  }

  private ColumnVector column(StructField field) {
    String name = field.name();
    int position = scan.positionIn(part, name);
    if (position >= 0) {
      TypeDescription type = events.columnTypes().get(position);
      DataType stored = Types.toSpark(type);
      DataType wanted = scan.data.apply(name).dataType();
      include(type, stored, wanted);
      if (stored.equals(wanted) && type.getParent() != null) {
        unconverted.put(name, type);
      }
      return OrcVector.of(events.column(position), stored, wanted, live, scan.origin(part, name));
    }
    int idPart = Arrays.asList(RowIds.COLUMNS.fieldNames()).indexOf(name);
    if (idPart <= 0 || part.group.constants.containsKey(name)) {
      return BoxedVector.constant(field.dataType(), part.group.constants.get(name));
    }
    events.includeRowIds();
    return new RowIdVector(field.dataType(), idPart == 1 ? events::writeId : idPart == 2 ? events::bucket : events::rowId);
  }

  private void include(TypeDescription type, DataType stored, DataType wanted) {
    events.include(type);
    hasTimestamps |= type.getCategory() == TypeDescription.Category.TIMESTAMP;
    int[] sources = Types.matchChildren(stored, wanted);
    for (int i = 0; i < sources.length; i++) {
      if (sources[i] >= 0) {
        include(type.getChildren().get(sources[i]), Types.children(stored).get(sources[i]), Types.children(wanted).get(i));
      }
    }
  }

  @Override
  public ColumnarBatch read() throws IOException {
    for (int size = events.nextBatch(); size > 0; size = events.nextBatch()) {
      boolean hides = part.file.getHiddenWriteIdsCount() > 0;
      int count = 0;
      for (int row = 0; row < size; row++) {
        if (!hides || !events.isHidden(row)) {
          live[count++] = row;
        }
      }
      batch.setNumRows(deletes.filter(events, live, only.filter(events, live, count, true), false));
      if (batch.numRows() > 0) {
        return batch;
      }
    }
    return null;
  }

  @Override
  public void close() throws IOException {
    Closeables.close(events, false);
  }

  private final class RowIdVector extends BoxedVector {
    private final IntToLongFunction values;

    RowIdVector(DataType type, IntToLongFunction values) {
      super(type);
      this.values = values;
    }

    @Override
    public boolean isNullAt(int row) {
      return false;
    }

    @Override
    public int getInt(int row) {
      return (int) getLong(row);
    }

    @Override
    public long getLong(int row) {
      return values.applyAsLong(live[row]);
    }

    @Override
    protected Object value(int row) {
      return getLong(row);
    }
  }
}
