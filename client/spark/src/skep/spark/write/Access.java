package skep.spark.write;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Paths;
import java.util.Map;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;

/** The mode and group of a file. Local ones come from Java, because Hadoop would start a process for each. */
final class Access {
  private static final int SEARCH = 0011;  // by the group and by others

  private final int mode;
  private final Object group;

  private Access(int mode, Object group) {
    this.mode = mode & 0777;
    this.group = group;
  }

  /** Gives a new file in a write's directory the access of that directory, less what its partition's deny. */
  static void inherit(FileSystem fs, Path file, Path table, String partition) throws IOException {
    boolean isLocal = fs.getUri().getScheme().equals("file");
    if (isLocal ? partition.isEmpty() : !fs.getUri().getScheme().matches(".*hdfs|viewfs")) {
      return;
    }
    Access staging = of(fs, file.getParent());
    int mode = staging.mode & 0666;
    Object group = staging.group;
    Path directory = table;
    try {
      for (String name : partition.isEmpty() ? new String[0] : partition.split("/")) {
        directory = new Path(directory, new Path(null, null, name));
        Access gate = of(fs, directory);
        if ((gate.mode & 01) == 0) {
          mode &= 0700 | (gate.mode & SEARCH) * 07;
          group = (mode & 070) != 0 ? gate.group : group;
        }
      }
    } catch (FileNotFoundException | NoSuchFileException isNew) {
      // The rest will inherit.
    }
    if (!group.equals(staging.group)) {
      if (isLocal) {
        Files.setAttribute(Paths.get(file.toUri().getPath()), "unix:gid", group);
      } else {
        fs.setOwner(file, null, (String) group);
      }
    }
    if (isLocal) {
      Files.setAttribute(Paths.get(file.toUri().getPath()), "unix:mode", mode);
    } else {
      fs.setPermission(file, new FsPermission((short) mode));
    }
  }

  private static Access of(FileSystem fs, Path path) throws IOException {
    if (fs.getUri().getScheme().equals("file")) {
      Map<String, Object> found = Files.readAttributes(Paths.get(path.toUri().getPath()), "unix:mode,gid");
      return new Access((Integer) found.get("mode"), found.get("gid"));
    }
    FileStatus status = fs.getFileStatus(path);
    return new Access(status.getPermission().toShort(), status.getGroup());
  }
}
