package skep.spark;

import com.google.common.base.Ascii;
import com.google.common.base.Strings;
import com.google.common.collect.Iterables;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.orc.TypeDescription;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableChange;
import skep.spark.rpc.Connection;
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.table.Definition;
import skep.spark.table.Types;
import skep.v1.LockOuterClass.LockKind;
import skep.v1.TableOuterClass.Column;
import skep.v1.TableOuterClass.Constraint;
import skep.v1.TableServiceOuterClass.UpdateTableRequest;
import skep.v1.TableServiceOuterClass.UpdateTableResponse;
import skep.v1.TransactionServiceOuterClass.CommitTransactionRequest;
import skep.v1.TransactionServiceOuterClass.TableAlteration;

/** Spark's ALTER TABLE as Skep's. */
final class Alteration {
  private static final String BUCKETING_VERSION = "bucketing_version";

  private final Definition table;
  private final List<Column> columns;
  private final UpdateTableRequest.Builder update = UpdateTableRequest.newBuilder();

  /** Changes nothing yet. */
  Alteration(Definition table, TableChange[] changes) {
    this.table = table;
    columns = new ArrayList<>(table.proto().getColumnsList());
    Arrays.stream(changes).forEach(this::add);
    if (changesColumns() && updates()) {
      throw SkepException.notSupported("one statement cannot change both the columns of " + table + " and their "
          + "constraints; use two");
    }
  }

  /** Asks for the changes again once the table is locked. Returns the table as it is afterwards. */
  static Definition commit(Connection connection, Definition table, Function<Definition, TableChange[]> changes) {
    Alteration first = new Alteration(table, changes.apply(table));
    if (!first.changesColumns()) {
      return !first.updates() ? table
          : new Definition(connection.call(first.update.setName(table.name()), UpdateTableResponse.parser()).getTable());
    }
    ServerCatalog server = new ServerCatalog(connection);
    try (Transaction txn = Transaction.withLock(connection, table.lock(LockKind.LOCK_KIND_EXCLUSIVE).build())) {
      Definition locked = server.reload(table);
      Alteration last = new Alteration(locked, changes.apply(locked));
      if (last.changesColumns()) {
        ColumnCheck.run(txn, locked, last.columns);
        txn.commit(CommitTransactionRequest.newBuilder()
            .addAlterations(TableAlteration.newBuilder().setTable(table.name()).addAllColumns(last.columns)));
      }
    }
    return server.reload(table);
  }

  /** The table with the new columns. */
  Definition result() {
    return new Definition(table.proto().toBuilder().clearColumns().addAllColumns(columns).build());
  }

  private boolean changesColumns() {
    return !columns.equals(table.proto().getColumnsList());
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
    } else if (name.equals(TableRequests.FORMAT) && value != null
        || name.equalsIgnoreCase(BUCKETING_VERSION) && table.proto().getBucketing().getCount() > 0
            && !Strings.nullToEmpty(value).equals(table.property(BUCKETING_VERSION))) {
      throw SkepException.notSupported("the files of " + table + " would not fit another " + name + "; copy the rows with "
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
    boolean isLast = change.position() == null || path.size() == 1 && change.position() instanceof TableChange.After
        && ((TableChange.After) change.position()).column().equalsIgnoreCase(Iterables.getLast(columns).getName());
    if (!change.isNullable() || change.defaultValue() != null) {
      throw SkepException.notSupported("the rows that " + table + " has would get NULL for `" + name + "`; add the column "
          + "without NOT NULL and DEFAULT, and then use UPDATE and ALTER COLUMN SET DEFAULT");
    } else if (!isLast) {
      throw SkepException.notSupported("Spark can add `" + name + "` only at the end; leave out FIRST and AFTER");
    } else if (path.size() == 1) {
      columns.add(Column.newBuilder()
          .setName(Ascii.toLowerCase(name))
          .setType(type.toString())
          .setComment(Strings.nullToEmpty(change.comment()))
          .build());
    } else {
      refuseForField(change.comment() != null, path);
      changeType(path.subList(0, path.size() - 1), struct -> struct.clone().addField(name, type));
    }
  }

  private void changeColumn(TableChange.ColumnChange change) {
    List<String> path = Arrays.asList(change.fieldNames());
    String name = Ascii.toLowerCase(path.get(0));
    if (change instanceof TableChange.UpdateColumnType) {
      changeType(path, old -> TableRequests.typeOf(((TableChange.UpdateColumnType) change).newDataType(), name));
      return;
    }
    refuseForField(path.size() > 1, path);
    if (change instanceof TableChange.UpdateColumnComment) {
      String comment = ((TableChange.UpdateColumnComment) change).newComment();
      columns.set(indexOf(name), columns.get(indexOf(name)).toBuilder().setComment(comment).build());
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
      Column column = columns.get(indexOf(name));
      throw ColumnCheck.needsSkepctl(table, "rename, move or drop `" + name + "`", clauseFor(change, column));
    }
  }

  private static String clauseFor(TableChange.ColumnChange change, Column column) {
    if (change instanceof TableChange.DeleteColumn) {
      return "DROP COLUMN " + Types.quoted(column.getName());
    } else if (change instanceof TableChange.RenameColumn) {
      return ColumnCheck.changeClause(column, ((TableChange.RenameColumn) change).newName());
    } else if (!(change instanceof TableChange.UpdateColumnPosition)) {
      return ColumnCheck.changeClause(column, column.getName()) + " NOT NULL";
    }
    TableChange.ColumnPosition position = ((TableChange.UpdateColumnPosition) change).position();
    return ColumnCheck.changeClause(column, column.getName()) + (position instanceof TableChange.After
        ? " AFTER " + Types.quoted(((TableChange.After) position).column()) : " FIRST");
  }

  private void refuseForField(boolean refused, List<String> path) {
    if (refused) {
      throw SkepException.notSupported("the field " + String.join(".", path) + " of " + table + " can only be added or "
          + "widened, and has no comment; for other changes, copy the rows with CREATE OR REPLACE TABLE");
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

  private int indexOf(String name) {
    int index = Iterables.indexOf(columns, column -> column.getName().equals(Ascii.toLowerCase(name)));
    if (index < 0) {
      throw SkepException.notSupported("`" + name + "` is no data column of " + table + ", and partition columns cannot "
          + "change; copy the rows with CREATE OR REPLACE TABLE");
    }
    return index;
  }

  private void changeType(List<String> path, UnaryOperator<TypeDescription> change) {
    Column column = columns.get(indexOf(path.get(0)));
    TypeDescription type = changed(TypeDescription.fromString(column.getType()), path.subList(1, path.size()), change);
    columns.set(indexOf(path.get(0)), column.toBuilder().setType(type.toString()).build());
  }

  /** As Spark names the parts of an array or map in the path of a field. */
  static String childName(boolean ofMap, int index) {
    return !ofMap ? "element" : index == 0 ? "key" : "value";
  }

  private static TypeDescription changed(TypeDescription type, List<String> path, UnaryOperator<TypeDescription> change) {
    if (path.isEmpty()) {
      return change.apply(type);
    }
    boolean isStruct = type.getCategory() == TypeDescription.Category.STRUCT;
    int index = isStruct ? Types.indexOf(type.getFieldNames(), path.get(0)) : path.get(0).equals(childName(true, 1)) ? 1 : 0;
    TypeDescription copy = new TypeDescription(type.getCategory());
    for (int i = 0; i < type.getChildren().size(); i++) {
      TypeDescription child = type.getChildren().get(i).clone();
      TypeDescription next = i == index ? changed(child, path.subList(1, path.size()), change) : child;
      if (isStruct) {
        copy.addField(type.getFieldNames().get(i), next);
      } else {
        copy.addChild(next);
      }
    }
    return copy;
  }
}
