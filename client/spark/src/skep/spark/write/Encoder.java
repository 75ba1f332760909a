package skep.spark.write;

import java.io.IOException;
import org.apache.spark.sql.catalyst.InternalRow;

/** Writes rows to one file. */
interface Encoder {
  void write(InternalRow row) throws IOException;

  /** Completes and closes the file. */
  void finish() throws IOException;
}
