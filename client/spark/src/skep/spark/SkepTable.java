package skep.spark;

import com.google.common.base.Strings;
import com.google.common.collect.Iterables;
import com.google.common.collect.ObjectArrays;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.connector.catalog.CatalogV2Util;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.connector.catalog.ColumnDefaultValue;
import org.apache.spark.sql.connector.catalog.MetadataColumn;
import org.apache.spark.sql.connector.catalog.SupportsMetadataColumns;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.SupportsRowLevelOperations;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TruncatableTable;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.LiteralValue;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.RowLevelOperationBuilder;
import org.apache.spark.sql.connector.write.RowLevelOperationInfo;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import skep.spark.read.RowIds;
import skep.spark.rpc.Connection;
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.scan.SkepScanBuilder;
import skep.spark.table.Definition;
import skep.spark.table.Types;
import skep.spark.write.RowChanges;
import skep.spark.write.SkepWriteBuilder;
import skep.v1.EngineServiceOuterClass.PlanScanRequest;
import skep.v1.History.HistoryPoint;
import skep.v1.TableOuterClass.Bucketing;
import skep.v1.TableOuterClass.Constraint;
import skep.v1.TransactionOuterClass.WriteOperation;

/** A transactional table, now or at a point of its history. It holds no snapshot: each query takes its own. */
class SkepTable
    implements SupportsRead, SupportsWrite, SupportsRowLevelOperations, SupportsMetadataColumns, TruncatableTable,
        ListedPartitions {
  final Connection connection;
  final Definition table;
  private final HistoryPoint asOf;

  /** {@code asOf} may be null. */
  SkepTable(Connection connection, Definition table, HistoryPoint asOf) {
    this.connection = connection;
    this.table = table;
    this.asOf = asOf;
  }

  @Override
  public String name() {
    return table.toString();
  }

  @Override
  public StructType schema() {
    return CatalogV2Util.v2ColumnsToStructType(columns());
  }

  // All are nullable, because a constraint says nothing about the rows from before it.
  @Override
  public Column[] columns() {
    Map<String, String> comments = new HashMap<>();
    Iterables.concat(table.proto().getColumnsList(), table.proto().getPartitionColumnsList())
        .forEach(column -> comments.put(column.getName(), Strings.emptyToNull(column.getComment())));
    return Arrays.stream(table.schema().fields())
        .map(field -> Column.create(
            field.name(), field.dataType(), true, comments.get(field.name()), defaultOf(field), null))
        .toArray(Column[]::new);
  }

  private ColumnDefaultValue defaultOf(StructField field) {
    DataType type = Types.withoutLengths(field.dataType());
    return table.constraints(Constraint.Kind.KIND_DEFAULT).stream()
        .filter(rule -> rule.getColumns(0).equals(field.name()))
        .map(rule -> "CAST(" + rule.getExpression() + " AS " + type.sql() + ")")
        .map(sql -> new ColumnDefaultValue(sql, new LiteralValue<>(null, type)))
        .findFirst()
        .orElse(null);
  }

  @Override
  public MetadataColumn[] metadataColumns() {
    return Arrays.stream(RowIds.COLUMNS.fields()).filter(field -> table.hasRowIds()).map(field -> new MetadataColumn() {
      @Override
      public String name() {
        return field.name();
      }

      @Override
      public DataType dataType() {
        return field.dataType();
      }

      @Override
      public boolean isNullable() {
        return false;
      }
    }).toArray(MetadataColumn[]::new);
  }

  @Override
  public Transform[] partitioning() {
    Transform[] keys =
        Arrays.stream(table.keys().fieldNames()).map(Types::quoted).map(Expressions::identity).toArray(Transform[]::new);
    Bucketing buckets = table.proto().getBucketing();
    return buckets.getCount() == 0 ? keys : ObjectArrays.concat(keys,
        Expressions.bucket(buckets.getCount(), buckets.getColumnsList().stream().map(Types::quoted).toArray(String[]::new)));
  }

  @Override
  public Map<String, String> properties() {
    Map<String, String> properties = new HashMap<>(table.proto().getPropertiesMap());
    properties.keySet().removeIf(name -> name.startsWith("_meta"));
    properties.put(TableCatalog.PROP_PROVIDER, AcidProvider.NAME);
    properties.put(TableCatalog.PROP_LOCATION, table.proto().getLocation());
    properties.put(TableCatalog.PROP_IS_MANAGED_LOCATION, "true");
    properties.put(NewTable.FORMAT, NewTable.nameOf(table.proto().getFormat()));
    return properties;
  }

  @Override
  public Set<TableCapability> capabilities() {
    return asOf != null ? EnumSet.of(TableCapability.BATCH_READ) : EnumSet.of(
        TableCapability.BATCH_READ, TableCapability.MICRO_BATCH_READ, TableCapability.BATCH_WRITE,
        TableCapability.STREAMING_WRITE, TableCapability.TRUNCATE, TableCapability.OVERWRITE_BY_FILTER,
        TableCapability.OVERWRITE_DYNAMIC);
  }

  @Override
  public ScanBuilder newScanBuilder(CaseInsensitiveStringMap options) {
    PlanScanRequest.Builder versions = PlanScanRequest.newBuilder();
    if (asOf != null) {
      versions.setAsOf(asOf);
    } else if (Stream.of("versionAsOf", "timestampAsOf", "readChangeFeed").anyMatch(options::containsKey)) {
      throw SkepException.notSupported("Spark would ignore the options " + options.asCaseSensitiveMap().keySet()
          + "; use VERSION AS OF or TIMESTAMP AS OF in SQL, or the table " + table + ".changes");
    }
    return new SkepScanBuilder(connection, table, table.schema(), options, versions.build());
  }

  @Override
  public SkepWriteBuilder newWriteBuilder(LogicalWriteInfo info) {
    return new SkepWriteBuilder(connection, table, info, WriteOperation.WRITE_OPERATION_INSERT);
  }

  @Override
  public RowLevelOperationBuilder newRowLevelOperationBuilder(RowLevelOperationInfo info) {
    return () -> new RowChanges(connection, table, info.command());
  }

  @Override
  public boolean truncateTable() {
    newWriteBuilder(null).replacing(null).writeNoRows();
    return true;
  }

  @Override
  public StructType partitionSchema() {
    return (StructType) Types.withoutLengths(table.keys());
  }

  @Override
  public InternalRow[] listPartitionIdentifiers(String[] names, InternalRow wanted) {
    try (Transaction txn = Transaction.forReading(connection)) {
      return txn.partitions(table.proto()).stream()
          .map(table::valuesOf)
          .filter(values -> IntStream.range(0, names.length).allMatch(
              i -> Objects.equals(values.get(names[i]), wanted.get(i, partitionSchema().apply(names[i]).dataType()))))
          .map(values -> new GenericInternalRow(values.values().toArray()))
          .toArray(InternalRow[]::new);
    }
  }

  /** Spark finds cached rows by this. */
  @Override
  public boolean equals(Object other) {
    if (!(other instanceof SkepTable)) {
      return false;
    }
    SkepTable that = (SkepTable) other;
    return connection == that.connection && table.equals(that.table) && Objects.equals(asOf, that.asOf);
  }

  @Override
  public int hashCode() {
    return table.hashCode();
  }
}
