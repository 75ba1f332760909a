import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.fs.permission.FsPermission;

/** Local files that behave like those of HDFS where Hive 2 depends on it. */
public final class PlainFileSystem extends LocalFileSystem {
  /** Hadoop starts a chmod for each new file. */
  private static final class WithoutChildren extends RawLocalFileSystem {
    @Override
    public void setPermission(Path path, FsPermission permission) throws IOException {
      String bits = new FsPermission((short) (permission.toShort() & 0777)).toString();
      Files.setPosixFilePermissions(pathToFile(path).toPath(), PosixFilePermissions.fromString(bits));
    }
  }

  public PlainFileSystem() {
    super(new WithoutChildren());
  }

  /** With checksums, a stream's flush would not reach the file. */
  @Override
  public void initialize(URI name, Configuration conf) throws IOException {
    super.initialize(name, conf);
    setWriteChecksum(false);
  }

  /** Hive finds the next _copy_N by renaming until that succeeds. */
  @Override
  public boolean rename(Path source, Path target) throws IOException {
    return !pathToFile(target).isFile() && super.rename(source, target);
  }
}
