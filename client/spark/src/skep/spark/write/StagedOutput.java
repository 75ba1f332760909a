package skep.spark.write;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Objects;
import java.util.zip.CheckedOutputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.StreamCapabilities;
import org.apache.hadoop.util.PureJavaCrc32C;
import org.apache.spark.util.Utils;
import skep.spark.rpc.SkepException;
import skep.spark.table.Storage;
import skep.v1.EngineServiceOuterClass.BeginWriteResponse;
import skep.v1.TransactionOuterClass.DataFile;

/** A new file in a write's directory, with its checksum. */
final class StagedOutput extends CheckedOutputStream {
  private final String name;
  private final FSDataOutputStream file;
  private DataFile result;

  private StagedOutput(String name, FSDataOutputStream file) {
    super(file, new PureJavaCrc32C());
    this.name = name;
    this.file = file;
  }

  /** {@code partition} is the name of the one whose rows it gets, or empty. */
  static StagedOutput create(Storage storage, BeginWriteResponse write, String name, String partition) throws IOException {
    Path path = storage.path(write.getDirectory(), name);
    FileSystem fs = storage.fileSystem(path);
    if (!fs.exists(new Path(path.getParent(), write.getMarker()))) {
      throw new SkepException("STORAGE_UNWRITABLE", path.getParent() + " is not on " + Utils.localHostName()
          + ": the write has ended, or this executor lacks the warehouse's mounts");
    }
    StagedOutput output = new StagedOutput(name, fs.create(path, false));
    // As for all of Skep's files, the directory decides instead of a umask.
    Access.inherit(fs, path, storage.path(write.getTable().getLocation(), ""), partition);
    return output;
  }

  /** Makes the file durable. */
  @Override
  public void close() throws IOException {
    if (result == null) {
      if (file.hasCapability(StreamCapabilities.HSYNC)) {
        file.hsync();
      }
      long size = file.getPos();
      file.close();
      result = DataFile.newBuilder()
          .setPath(ByteString.copyFromUtf8(name))
          .setSize(size)
          .setChecksum(DataFile.Checksum.newBuilder().setCrc32C((int) getChecksum().getValue()))
          .build();
    }
  }

  DataFile result() {
    return Objects.requireNonNull(result);
  }
}
