package skep.spark;

import com.google.common.base.Ascii;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import skep.spark.rpc.Connection;
import skep.spark.table.Definition;
import skep.spark.table.Storage;
import skep.spark.table.Types;
import skep.spark.write.SkepWriteBuilder;
import skep.v1.TableOuterClass;
import skep.v1.TableOuterClass.Constraint;
import skep.v1.TableOuterClass.FileFormat;
import skep.v1.TableServiceOuterClass.CreateTableRequest;

/** A table whose rows are replaced in one transaction. It keeps its definition and its history. */
final class RefilledTable extends NewTable {
  private final CreateTableRequest.Builder request;

  RefilledTable(Connection connection, Definition table, CreateTableRequest.Builder request, Column[] given) {
    super(connection, table, given);
    this.request = request;
  }

  /** Whether the request has the table's columns, and says nothing else about it that differs, except for comments. */
  static boolean repeats(CreateTableRequest.Builder request, Column[] given, Definition table) {
    TableOuterClass.Table old = table.proto();
    StructType keys = (StructType) Types.toSpark(Definition.structOf(request.getPartitionColumnsList()));
    List<String> names = Stream.concat(request.getColumnsList().stream(), request.getPartitionColumnsList().stream())
        .map(TableOuterClass.Column::getName)
        .collect(Collectors.toList());
    return names.equals(Arrays.asList(table.schema().fieldNames()))
        && Arrays.stream(given).allMatch(column -> fits(column, table.schema().apply(Ascii.toLowerCase(column.name()))))
        && (keys.isEmpty() || keys.equals(table.keys()))
        && (!request.hasBucketing() || request.getBucketing().equals(old.getBucketing()))
        && (request.getFormat() == FileFormat.FILE_FORMAT_UNSPECIFIED || request.getFormat() == old.getFormat())
        && (request.getLocation().isEmpty() || Storage.isSame(request.getLocation(), old.getLocation()))
        && request.getConstraintsList().stream().allMatch(rule -> has(table, rule))
        && request.getPropertiesMap().entrySet().stream()
            .filter(property -> !property.getKey().equals(TableCatalog.PROP_COMMENT))
            .allMatch(old.getPropertiesMap().entrySet()::contains);
  }

  /** Spark's timestamp stands for either of Hive's. */
  private static boolean fits(Column given, StructField own) {
    DataType type = Types.withoutLengths(given.dataType());
    DataType wanted = Types.withoutLengths(own.dataType());
    return DataType.equalsIgnoreNullability(type, wanted) || Types.toSpark(Types.toHive(type, own.name())).equals(wanted);
  }

  /** Earlier releases stored a default as it was written. */
  private static boolean has(Definition table, Constraint rule) {
    String column = rule.getColumns(0);
    return table.constraint(rule.getKind(), column)
        .map(Constraint::getExpression)
        .filter(sql -> sql.equals(rule.getExpression())
            || Defaults.toHive(sql, table.schema().apply(column).dataType(), column).equals(rule.getExpression()))
        .isPresent();
  }

  @Override
  SkepWriteBuilder prepare(SkepWriteBuilder write) {
    return write.replacing();
  }

  /** The comments of a query's columns are those of its sources, and do not replace the table's. */
  @Override
  void finish(boolean hasQuery) {
    if (!hasQuery) {
      truncateTable();
      Alteration.commit(connection, table, now -> request.getColumnsList().stream()
          .filter(column -> !column.getComment().isEmpty())
          .map(column -> TableChange.updateColumnComment(new String[] {column.getName()}, column.getComment()))
          .toArray(TableChange[]::new));
    }
    String comment = request.getPropertiesOrDefault(TableCatalog.PROP_COMMENT, "");
    if (!comment.isEmpty() && !comment.equals(table.property(TableCatalog.PROP_COMMENT))) {
      TableChange[] changes = {TableChange.setProperty(TableCatalog.PROP_COMMENT, comment)};
      Alteration.commit(connection, table, now -> changes);
    }
  }

  @Override
  public void abortStagedChanges() {}
}
