package skep.spark;

import com.google.common.base.Ascii;
import com.google.common.base.Strings;
import com.google.common.collect.Iterables;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.orc.TypeDescription;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableChange;
import skep.spark.rpc.Connection;
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.table.Definition;
import skep.v1.LockOuterClass.LockKind;
import skep.v1.TableOuterClass.Column;
import skep.v1.TableOuterClass.Constraint;
import skep.v1.TableServiceOuterClass.UpdateTableRequest;
import skep.v1.TableServiceOuterClass.UpdateTableResponse;

/** Spark's ALTER TABLE as Skep's. */
final class Alteration {
  final ColumnEdits columns;
  private final Definition table;
  private final UpdateTableRequest.Builder update = UpdateTableRequest.newBuilder();

  /** Changes nothing yet. */
  Alteration(Definition table, TableChange[] changes) {
    this.table = table;
    columns = new ColumnEdits(table);
    Arrays.stream(changes).forEach(this::add);
    if (!columns.isEmpty() && updates()) {
      throw SkepException.notSupported("one statement cannot change both the columns of " + table + " and their "
          + "constraints; use two");
    }
  }

  /** Asks for the changes again once the table is locked. Returns the table as it is afterwards. */
  static Definition commit(Connection connection, Definition table, Function<Definition, TableChange[]> changes) {
    Alteration first = new Alteration(table, changes.apply(table));
    if (first.columns.isEmpty()) {
      return first.updates() ? first.update(connection) : table;
    }
    ServerCatalog server = new ServerCatalog(connection);
    try (Transaction txn = Transaction.withLock(connection, table.lock(LockKind.LOCK_KIND_EXCLUSIVE).build())) {
      Definition locked = server.reload(table);
      ColumnEdits last = new Alteration(locked, changes.apply(locked)).columns;
      if (!last.isEmpty()) {
        last.commit(txn);
      }
    }
    return server.reload(table);
  }

  private Definition update(Connection connection) {
    return new Definition(connection.call(update.setName(table.name()), UpdateTableResponse.parser()).getTable());
  }

  private boolean updates() {
    return !update.getAllFields().isEmpty();
  }

  private void add(TableChange change) {
    if (change instanceof TableChange.SetProperty) {
      setProperty(((TableChange.SetProperty) change).property(), ((TableChange.SetProperty) change).value());
    } else if (change instanceof TableChange.RemoveProperty) {
      setProperty(((TableChange.RemoveProperty) change).property(), null);
    } else if (change instanceof TableChange.AddColumn) {
      addColumn((TableChange.AddColumn) change);
    } else if (change instanceof TableChange.ColumnChange) {
      changeColumn((TableChange.ColumnChange) change);
    } else {
      throw SkepException.notSupported("Spark cannot change the constraints or the clustering of " + table
          + "; use ADD CONSTRAINT, DROP CONSTRAINT or CLUSTERED BY in `skepctl sql`");
    }
  }

  /** Null removes it. */
  private void setProperty(String name, String value) {
    if (name.equals(TableCatalog.PROP_LOCATION)) {
      throw SkepException.notSupported("Spark cannot move " + table + "; use `skepctl move table`");
    } else if (name.equals(TableRequests.FORMAT) && value != null) {
      throw SkepException.notSupported("the files of " + table + " would not fit another format; copy the rows with "
          + "CREATE OR REPLACE TABLE");
    } else if (value == null) {
      update.addUnsetProperties(name);
    } else {
      TableProperties.check(table.toString(), name, value);
      update.putSetProperties(name, value);
    }
  }

  private void addColumn(TableChange.AddColumn change) {
    List<String> path = Arrays.asList(change.fieldNames());
    String name = Iterables.getLast(path);
    TypeDescription type = TableRequests.typeOf(change.dataType(), name);
    if (!change.isNullable() || change.defaultValue() != null) {
      throw SkepException.notSupported("the rows that " + table + " has would get NULL for `" + name + "`; add the column "
          + "without NOT NULL and DEFAULT, and then use UPDATE and ALTER COLUMN SET DEFAULT");
    } else if (path.size() == 1) {
      columns.add(Column.newBuilder()
          .setName(Ascii.toLowerCase(name))
          .setType(type.toString())
          .setComment(Strings.nullToEmpty(change.comment()))
          .build(), change.position());
    } else {
      refuseForField(change.comment() != null || change.position() != null, path);
      columns.changeType(path.subList(0, path.size() - 1), struct -> struct.clone().addField(name, type));
    }
  }

  private void changeColumn(TableChange.ColumnChange change) {
    List<String> path = Arrays.asList(change.fieldNames());
    String name = Ascii.toLowerCase(path.get(0));
    if (change instanceof TableChange.UpdateColumnType) {
      columns.changeType(path, old -> TableRequests.typeOf(((TableChange.UpdateColumnType) change).newDataType(), name));
      return;
    }
    refuseForField(path.size() > 1, path);
    if (change instanceof TableChange.UpdateColumnComment) {
      columns.change(name, column -> column.setComment(((TableChange.UpdateColumnComment) change).newComment()));
    } else if (change instanceof TableChange.RenameColumn) {
      columns.change(name, column -> column.setName(Ascii.toLowerCase(((TableChange.RenameColumn) change).newName())));
    } else if (change instanceof TableChange.UpdateColumnPosition) {
      columns.move(name, ((TableChange.UpdateColumnPosition) change).position());
    } else if (change instanceof TableChange.DeleteColumn) {
      columns.drop(name);
    } else if (change instanceof TableChange.UpdateColumnDefaultValue) {
      dropConstraint(Constraint.Kind.KIND_DEFAULT, name);
      String sql = ((TableChange.UpdateColumnDefaultValue) change).newDefaultValue();
      if (!Strings.isNullOrEmpty(sql)) {
        update.addAddConstraints(Constraint.newBuilder()
            .setName(freeConstraintName())
            .setKind(Constraint.Kind.KIND_DEFAULT)
            .addColumns(name)
            .setEnabled(true)
            .setExpression(Defaults.toHive(sql, table.schema().apply(name).dataType(), name)));
      }
    } else if (change instanceof TableChange.UpdateColumnNullability
        && ((TableChange.UpdateColumnNullability) change).nullable()) {
      dropConstraint(Constraint.Kind.KIND_NOT_NULL, name);
    } else {
      throw ServerCatalog.useSkepctl("add a constraint to `" + name + "` of " + table);
    }
  }

  private void refuseForField(boolean refused, List<String> path) {
    if (refused) {
      throw SkepException.notSupported("the field " + String.join(".", path) + " of " + table + " can only be added at "
          + "the end or widened, and has no comment; for other changes, copy the rows with CREATE OR REPLACE TABLE");
    }
  }

  private void dropConstraint(Constraint.Kind kind, String column) {
    table.constraint(kind, column).ifPresent(rule -> update.addDropConstraints(rule.getName()));
  }

  private String freeConstraintName() {
    return IntStream.iterate(0, number -> number + 1).mapToObj(number -> "dc_" + number)
        .filter(name -> !Iterables.any(Iterables.concat(table.proto().getConstraintsList(), update.getAddConstraintsList()),
            rule -> rule.getName().equalsIgnoreCase(name)))
        .findFirst()
        .get();
  }
}
