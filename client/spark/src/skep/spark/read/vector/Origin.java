package skep.spark.read.vector;

import org.apache.spark.sql.types.DataType;
import skep.spark.rpc.SkepException;
import skep.v1.EngineServiceOuterClass.FileLayout;

/** The file and column that values come from. Immutable. */
public final class Origin {
  public static final String TRUNCATE_SETTING = "spark.skep.truncateNanoseconds";

  public final FileLayout layout;
  public final boolean truncatesNanoseconds;
  private final String place;

  public Origin(String file, String column, FileLayout layout, boolean truncatesNanoseconds) {
    this.place = file + ": the column `" + column + "`";
    this.layout = layout;
    this.truncatesNanoseconds = truncatesNanoseconds;
  }

  /** An UPDATE would lose the digits for good, even in a column that it does not set. */
  public void checkFraction(long nanos) {
    if (nanos % 1000 != 0 && !truncatesNanoseconds) {
      throw SkepException.outOfRange(place + " has a timestamp with nanoseconds, and Spark has only microseconds; to cut "
          + "them off, run SET " + TRUNCATE_SETTING + "=true");
    }
  }

  public SkepException misfit(Object value, DataType type) {
    return SkepException.outOfRange(place + " has the value " + value + ", which does not fit " + type.sql()
        + "; give it a type that holds the value");
  }

  public SkepException mismatch(String stored, DataType type) {
    return SkepException.notSupported(place + " has " + stored + ", which Spark cannot read as " + type.sql()
        + "; rewrite the table with INSERT OVERWRITE in `skepctl sql`");
  }
}
