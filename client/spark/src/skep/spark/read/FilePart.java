package skep.spark.read;

import java.io.IOException;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.util.Utils;
import skep.spark.rpc.SkepException;
import skep.spark.table.Storage;
import skep.v1.EngineServiceOuterClass.FileGroup;
import skep.v1.EngineServiceOuterClass.FileLayout;
import skep.v1.EngineServiceOuterClass.PlanScanResponse;
import skep.v1.EngineServiceOuterClass.ScanFile;

/** The stripes, row groups, blocks or lines of a file that begin in a range of bytes. Immutable. */
public final class FilePart implements Serializable {
  /** What the files of a FileGroup have in common. */
  public static final class Group implements Serializable {
    /** The values of the partition columns, and of other columns that no file has. */
    public final Map<String, Object> constants;
    final FileGroup proto;
    final PlanScanResponse plan;

    /** {@code plan} need not have its groups. */
    public Group(FileGroup proto, PlanScanResponse plan, Map<String, Object> constants) {
      this.proto = proto.toBuilder().clearFiles().build();
      this.plan = plan;
      this.constants = constants;
    }

    /** Looks in the trash too, beginning with its newest batch. */
    Path locate(Storage storage, ScanFile file) throws IOException {
      Path usual = storage.path(proto.getDirectory(), file.getPath());
      Path trash = storage.path(proto.getTrash(), "");
      FileSystem fs = storage.fileSystem(usual);
      if (fs.exists(usual)) {
        return usual;
      }
      FileStatus[] batches = fs.exists(trash) ? fs.listStatus(trash) : new FileStatus[0];
      Arrays.sort(batches, Collections.reverseOrder());
      for (FileStatus batch : batches) {
        Path moved = storage.path(proto.getTrash(), batch.getPath().getName() + "/" + file.getPath());
        if (batch.isDirectory() && fs.exists(moved)) {
          return moved;
        }
      }
      throw new SkepException("NOT_ENOUGH_HISTORY", usual + " is not on " + Utils.localHostName() + "; every executor needs "
          + "the warehouse's mounts, and a DataFrame that has run before must be created anew once its files are cleaned");
    }
  }

  public final Group group;
  public final ScanFile file;
  final long start;
  final long end;

  public FilePart(Group group, ScanFile file, long start, long end) {
    this.group = group;
    this.file = file;
    this.start = start;
    this.end = end;
  }

  public long bytes() {
    return end - start;
  }

  /** Whether its rows are those that a version has deleted. */
  public boolean isDeleted() {
    return group.proto.getDeleted();
  }

  FileLayout layout() {
    return group.plan.getLayouts(file.getLayout());
  }

  @Override
  public String toString() {
    return group.proto.getDirectory() + "/" + file.getPath();
  }
}
