package skep.spark.read;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.zip.Checksum;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.util.DataChecksum;
import org.apache.parquet.hadoop.metadata.ColumnChunkMetaData;
import org.apache.parquet.internal.hadoop.metadata.IndexReference;
import skep.spark.rpc.SkepException;
import skep.spark.table.Storage;

/** Compares a file with the store's checksum, or with those that docs/internals/checksums.md describes inside Parquet. */
final class FileCheck implements Closeable {
  private static final ByteBuffer SIGNATURE = StandardCharsets.US_ASCII.encode("SKEPCRC1");
  private static final int BLOCK_BYTES = 16 << 10;
  private static final int TRAILER_BYTES = 28;
  private static final int FOOTER_LENGTH_AT = 16;  // in the trailer, whose signature follows
  private static final int END_BYTES = 8;

  private final Path path;
  private final FilePart part;
  private final FSDataInputStream input;
  private final byte[] buffer = new byte[BLOCK_BYTES];

  FileCheck(Storage storage, Path path, FilePart part) throws IOException {
    this.path = path;
    this.part = part;
    input = storage.fileSystem(path).open(path);
  }

  /** The file's first part does this for all of them, because its failure fails the job. */
  void verifyWhole() throws IOException {
    if (part.start == 0 && part.file.hasChecksum()) {
      verify(0, part.file.getLength(), part.file.getChecksum().getCrc32C());
    }
  }

  /** Verifies the blocks of these chunks, or else the whole file. The daemon has verified the footer. */
  void verifyParquet(List<ColumnChunkMetaData> chunks) throws IOException {
    long end = part.file.getLength() - END_BYTES;
    int footerBytes = read(end, Integer.BYTES).getInt();
    long trailerAt = end - footerBytes - TRAILER_BYTES;
    ByteBuffer trailer = trailerAt < 0 ? null : read(trailerAt, TRAILER_BYTES);
    if (trailer == null || trailer.getInt(FOOTER_LENGTH_AT) != footerBytes
        || !SIGNATURE.equals(ByteBuffer.wrap(trailer.array(), FOOTER_LENGTH_AT + Integer.BYTES, SIGNATURE.remaining()))) {
      verifyWhole();
      return;
    }
    long bodyBytes = trailer.getLong(0);
    ByteBuffer checksums = read(bodyBytes, Math.toIntExact(trailerAt - bodyBytes));
    for (int block : blocksOf(chunks).stream().toArray()) {
      long at = (long) block * BLOCK_BYTES;
      verify(at, Math.min(BLOCK_BYTES, bodyBytes - at), checksums.getInt(block * Integer.BYTES));
    }
  }

  private static BitSet blocksOf(List<ColumnChunkMetaData> chunks) {
    BitSet blocks = new BitSet();
    for (ColumnChunkMetaData chunk : chunks) {
      addBlocks(chunk.getStartingPos(), chunk.getTotalSize(), blocks);
      for (IndexReference index : new IndexReference[] {chunk.getColumnIndexReference(), chunk.getOffsetIndexReference()}) {
        if (index != null) {
          addBlocks(index.getOffset(), index.getLength(), blocks);
        }
      }
    }
    return blocks;
  }

  private static void addBlocks(long at, long length, BitSet blocks) {
    blocks.set((int) (at / BLOCK_BYTES), (int) ((at + length + BLOCK_BYTES - 1) / BLOCK_BYTES));
  }

  private ByteBuffer read(long at, int length) throws IOException {
    byte[] bytes = new byte[length];
    input.readFully(at, bytes);
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private void verify(long at, long length, int expected) throws IOException {
    Checksum checksum = DataChecksum.newDataChecksum(DataChecksum.Type.CRC32C, BLOCK_BYTES);
    input.seek(at);
    for (long left = length; left > 0; left -= BLOCK_BYTES) {
      int count = (int) Math.min(left, BLOCK_BYTES);
      input.readFully(buffer, 0, count);
      checksum.update(buffer, 0, count);
    }
    if ((int) checksum.getValue() != expected) {
      throw new SkepException("CORRUPT_FILE", path + " does not match its checksum. Put a good copy back from a backup; "
          + "`skepctl check` on the table's directory shows the other ways out");
    }
  }

  @Override
  public void close() throws IOException {
    input.close();
  }
}
