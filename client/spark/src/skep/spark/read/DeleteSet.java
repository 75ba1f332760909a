package skep.spark.read;

import com.google.common.collect.ComparisonChain;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import org.apache.hadoop.fs.Path;
import skep.spark.table.Storage;
import skep.v1.EngineServiceOuterClass.RowId;
import skep.v1.EngineServiceOuterClass.ScanFile;

/**
 * The row ids that some delete files name. It holds a window of them as bitmaps, within a limit of memory, and reads the
 * files again for a row outside the window. So rows should be asked for in ascending order.
 */
final class DeleteSet {
  private static final int BLOCK_BITS = 12;
  private static final int BLOCK_WORDS = (1 << BLOCK_BITS) / Long.SIZE;
  private static final int BLOCK_BYTES = BLOCK_WORDS * Long.BYTES + 100;
  private static final long[] NO_DELETES = new long[BLOCK_WORDS];
  private static final Block LOWEST = new Block(Long.MIN_VALUE, 0, 0);
  private static final Block HIGHEST = new Block(Long.MAX_VALUE, 0, 0);

  /** The consecutive row ids that share a bitmap. */
  private static final class Block implements Comparable<Block> {
    private final long writeId;
    private final int bucket;
    private final long number;

    Block(long writeId, int bucket, long rowId) {
      this.writeId = writeId;
      this.bucket = bucket;
      this.number = rowId >> BLOCK_BITS;
    }

    Block(OrcEvents events, int row) {
      this(events.writeId(row), events.bucket(row), events.rowId(row));
    }

    static Block boundOf(ScanFile.Stripe stripe) {
      RowId id = stripe.getRowIdBound();
      return stripe.hasRowIdBound() ? new Block(id.getWriteId(), id.getBucket(), id.getRow()) : HIGHEST;
    }

    boolean has(OrcEvents events, int row) {
      return events.rowId(row) >> BLOCK_BITS == number && events.writeId(row) == writeId && events.bucket(row) == bucket;
    }

    @Override
    public int compareTo(Block other) {
      return ComparisonChain.start()
          .compare(writeId, other.writeId)
          .compare(bucket, other.bucket)
          .compare(number, other.number)
          .result();
    }
  }

  private final Storage storage;
  private final long maxBlocks;
  private final NavigableMap<Block, long[]> bitmaps = new TreeMap<>();
  private FilePart part;
  private List<ScanFile> files;
  private Block first;  // of the window, inclusive
  private Block last;
  private Block current;
  private long[] currentBits;

  DeleteSet(Storage storage, long memory) {
    this.storage = storage;
    this.maxBlocks = Math.max(1, memory / BLOCK_BYTES);
  }

  /** Keeps the window within a group. */
  void moveTo(FilePart next, List<ScanFile> deletes) {
    if (part == null || part.group != next.group) {
      first = HIGHEST;
      last = LOWEST;
      current = LOWEST;
    }
    part = next;
    files = deletes;
  }

  /** Of the first {@code count} rows, keeps those that are in the set, or those that are not. Returns how many. */
  int filter(OrcEvents events, int[] rows, int count, boolean keepsMembers) throws IOException {
    if (files.isEmpty()) {
      return count;
    }
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      if (!current.has(events, row)) {
        seek(new Block(events, row));
      }
      long id = events.rowId(row);
      rows[kept] = row;
      kept += (int) (currentBits[wordOf(id)] >>> id & 1) ^ (keepsMembers ? 0 : 1);
    }
    return kept;
  }

  private static int wordOf(long rowId) {
    return (int) (rowId >> 6) & (BLOCK_WORDS - 1);
  }

  private void seek(Block block) throws IOException {
    if (block.compareTo(first) < 0 || block.compareTo(last) > 0) {
      bitmaps.clear();
      first = block;
      // After the end of a file, the task goes on to the group's next.
      last = part.end == part.file.getLength() ? HIGHEST : part.file.getStripesList().stream()
          .filter(stripe -> stripe.getOffset() < part.end)
          .map(Block::boundOf)
          .reduce(block, BinaryOperator.maxBy(Comparator.naturalOrder()));
      for (ScanFile file : files) {
        load(file);
      }
    }
    current = block;
    currentBits = bitmaps.getOrDefault(block, NO_DELETES);
  }

  private void load(ScanFile file) throws IOException {
    Optional<ScanFile.Stripe> start =
        file.getStripesList().stream().filter(stripe -> Block.boundOf(stripe).compareTo(first) >= 0).findFirst();
    if (!start.isPresent()) {
      return;
    }
    Path path = part.group.locate(storage, file);
    try (OrcEvents events = new OrcEvents(storage.fileSystem(path), path, file, false)) {
      events.includeRowIds();
      events.start(start.get().getOffset(), file.getLength(), null);
      addEvents(events);
    } catch (IOException e) {
      throw new IOException("in its deletes, " + path + ": " + e.getMessage(), e);
    }
  }

  private void addEvents(OrcEvents events) throws IOException {
    Block block = LOWEST;
    long[] bits = null;
    for (int count = events.nextBatch(); count > 0 && block.compareTo(last) <= 0; count = events.nextBatch()) {
      for (int row = 0; row < count; row++) {
        if (!block.has(events, row)) {
          Block next = new Block(events, row);
          if (next.compareTo(block) < 0) {
            throw new IOException("the events are not sorted by row id");
          }
          block = next;
          bits = bitmapOf(block);
        }
        if (bits != null && !events.isHidden(row)) {
          bits[wordOf(events.rowId(row))] |= 1L << events.rowId(row);
        }
      }
    }
  }

  /** Returns null outside the window, which shrinks when it is full. */
  private long[] bitmapOf(Block block) {
    if (block.compareTo(first) < 0 || block.compareTo(last) > 0) {
      return null;
    }
    long[] bits = bitmaps.computeIfAbsent(block, key -> new long[BLOCK_WORDS]);
    if (bitmaps.size() > maxBlocks) {
      bitmaps.pollLastEntry();
      last = bitmaps.lastKey();
    }
    return bits;
  }
}
