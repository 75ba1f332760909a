package skep.spark.read;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.internal.SQLConf;

/** What one task reads. */
public final class Split implements InputPartition {
  final List<FilePart> parts = new ArrayList<>();
  private long bytes;

  /** Cuts and joins whole files by Spark's own settings. Neighbours stay together, because they share their deletes. */
  public static Split[] pack(List<FilePart> files, SparkSession session) {
    SQLConf conf = session.sessionState().conf();
    long openCost = conf.filesOpenCostInBytes();
    long total = files.stream().mapToLong(file -> file.bytes() + openCost).sum();
    int tasks = conf.filesMinPartitionNum().isDefined() ? (Integer) conf.filesMinPartitionNum().get()
        : session.sparkContext().defaultParallelism();
    long limit = Math.max(1, Math.min(conf.filesMaxPartitionBytes(), Math.max(openCost, total / tasks)));
    Deque<Split> splits = new ArrayDeque<>();
    for (FilePart file : files) {
      long start = 0;
      while (start < file.end) {
        if (splits.isEmpty() || splits.getLast().bytes + openCost >= limit) {
          splits.add(new Split());
        }
        Split split = splits.getLast();
        long end = boundary(file, start, start + limit - split.bytes);
        split.parts.add(new FilePart(file.group, file.file, start, end));
        split.bytes += end - start + openCost;
        start = end;
      }
    }
    return splits.toArray(new Split[0]);
  }

  private static long boundary(FilePart file, long start, long wanted) {
    long best = file.file.getStripesCount() == 0 ? Math.min(wanted, file.end) : file.end;
    for (int i = 1; i < file.file.getStripesCount(); i++) {
      long offset = file.file.getStripes(i).getOffset();
      if (offset > start && Math.abs(offset - wanted) < Math.abs(best - wanted)) {
        best = offset;
      }
    }
    return best;
  }
}
