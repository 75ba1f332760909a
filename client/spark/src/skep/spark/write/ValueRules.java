package skep.spark.write;

import java.time.LocalDate;
import org.apache.spark.sql.catalyst.util.RebaseDateTime;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.unsafe.types.UTF8String;
import skep.spark.rpc.SkepException;
import skep.spark.table.Times;
import skep.spark.table.ValueText;

/** Refuses the values of a column that a file would not give back to every reader. */
final class ValueRules {
  private static final long FIRST_DAY = LocalDate.of(1, 1, 1).toEpochDay();
  private static final long LAST_DAY = LocalDate.of(9999, 12, 31).toEpochDay();

  private final String column;
  private final boolean forTrino;

  ValueRules(String column, boolean forTrino) {
    this.column = column;
    this.forTrino = forTrino;
  }

  int date(int day) {
    if (day < FIRST_DAY || day > LAST_DAY) {
      throw refuse(LocalDate.ofEpochDay(day), "Hive has only the years 1 to 9999");
    }
    return day;
  }

  long timestamp(long micros) {
    date((int) Math.floorDiv(micros, Times.MICROS_PER_DAY));
    return micros;
  }

  /** TY-17 and TY-18 in docs/internals/rules.md. */
  long orcTimestamp(long micros) {
    long fraction = Math.floorMod(micros, Times.MICROS_PER_SECOND);
    if (micros < 0 && fraction >= 1000 && micros > -Times.MICROS_PER_SECOND) {
      throw refuse(Times.format(micros), "ORC has no fractions in the last second before 1970");
    } else if (micros < 0 && fraction > 0 && fraction < 1000 && forTrino) {
      throw refuse(Times.format(micros), "before 1970, Trino misreads a fraction below a millisecond");
    }
    return timestamp(micros);
  }

  long julianTimestamp(long micros) {
    long stored = Times.rebase(timestamp(micros), RebaseDateTime::rebaseGregorianToJulianDays);
    if (Times.rebase(stored, RebaseDateTime::rebaseJulianToGregorianDays) != micros) {
      throw refuse(Times.format(micros), "Parquet timestamps skip 1582-10-05 to 1582-10-14");
    }
    return stored;
  }

  UTF8String text(UTF8String text, DataType type) {
    UTF8String fitted = ValueText.fit(text, type, false);
    if (fitted == null) {
      throw refuse("'" + text.substring(0, 100) + "'", "it is too long for " + type.sql());
    }
    return fitted;
  }

  private SkepException refuse(Object value, String why) {
    return SkepException.outOfRange("the column `" + column + "` cannot store " + value + ": " + why + "; change the value");
  }
}
