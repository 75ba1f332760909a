package skep.spark;

import com.google.common.collect.Iterables;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.orc.TypeDescription;
import org.apache.spark.sql.types.DataType;
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.table.Definition;
import skep.spark.table.Kind;
import skep.spark.table.Types;
import skep.v1.EngineServiceOuterClass.PlanScanRequest;
import skep.v1.EngineServiceOuterClass.PlanScanResponse;
import skep.v1.TableOuterClass.Column;

/**
 * A commit does not compare new columns with the files. So the server is asked whether a type holds the values of the old
 * one, and a change that depends on what the files contain is left to skepctl.
 */
final class ColumnCheck {
  private ColumnCheck() {}

  /** {@code columns} begins with the table's, in their order. The transaction has locked the table. */
  static void run(Transaction txn, Definition table, List<Column> columns) {
    List<Column> old = table.proto().getColumnsList();
    boolean mayHaveValues = !table.property("_meta.dropped_columns").isEmpty()
        || Boolean.parseBoolean(table.property("serialization.last.column.takes.rest"));
    if (columns.size() > old.size() && mayHaveValues) {
      throw needsSkepctl(table, "add a column that may have stored values", columns.stream().skip(old.size())
          .map(column -> Types.quoted(column.getName()) + " " + column.getType())
          .collect(Collectors.joining(", ", "ADD COLUMNS (", ")")));
    }
    for (int i = 0; i < old.size(); i++) {
      if (!old.get(i).getType().equals(columns.get(i).getType())) {
        checkType(txn, table, columns.get(i));
      }
    }
  }

  private static void checkType(Transaction txn, Definition table, Column column) {
    String name = column.getName();
    DataType type = Types.toSpark(TypeDescription.fromString(column.getType()));
    if (table.sortOrder().containsKey(name)
        || table.proto().getTrinoReaders() && !keepsKinds(table.data().apply(name).dataType(), type)) {
      throw needsSkepctl(table, "change the type of `" + name + "`", changeClause(column, name));
    }
    List<String> partitions = txn.partitions(table.proto());
    try {
      txn.call(PlanScanRequest.newBuilder().setTxnId(txn.id()).setTable(table.name()).addColumns(column)
          .addPartitions(Iterables.getFirst(partitions, "")), PlanScanResponse.parser());
    } catch (SkepException e) {
      if (e.is("SNAPSHOT_TOO_OLD")) {
        throw new SkepException("OPERATION_NOT_ALLOWED", table + " was not changed: " + column.getType() + " may not hold "
            + "all values of `" + name + "`; choose a wider type");
      } else if (!partitions.isEmpty() || e.is("UNAVAILABLE")) {  // the server looks at the columns before the partition
        throw e;
      }
    }
  }

  /** Whether only integers are widened and fields are added. Trino misreads some of the other changes. */
  private static boolean keepsKinds(DataType old, DataType next) {
    if (!Kind.of(old).isNested() || Kind.of(old) != Kind.of(next)) {
      return old.equals(next) || Kind.of(old).isInteger() && Kind.of(next).isInteger();
    }
    int[] matches = Types.matchChildren(next, old);
    return IntStream.range(0, matches.length)
        .allMatch(i -> matches[i] >= 0 && keepsKinds(Types.children(old).get(i), Types.children(next).get(matches[i])));
  }

  static SkepException needsSkepctl(Definition table, String action, String clause) {
    return SkepException.notSupported("Spark cannot " + action + " in " + table + ", because the files must be checked "
        + "first; in `skepctl sql`, run ALTER TABLE " + table.sqlName() + " " + clause + ";");
  }

  static String changeClause(Column column, String newName) {
    return "CHANGE " + Types.quoted(column.getName()) + " " + Types.quoted(newName) + " " + column.getType();
  }
}
