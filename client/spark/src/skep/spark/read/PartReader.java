package skep.spark.read;

import java.io.Closeable;
import java.io.IOException;
import org.apache.hadoop.fs.Path;

/** Reads the rows or batches of a FilePart. It is closed even if {@code open} fails. */
interface PartReader<T> extends Closeable {
  void open(Path path) throws IOException, InterruptedException;

  /** Returns null at the end. The result is valid until the next call. */
  T read() throws IOException;
}
