package skep.spark;

import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.spark.sql.catalyst.analysis.NoSuchNamespaceException;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.analysis.TableAlreadyExistsException;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.connector.catalog.CatalogV2Util;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.StagedTable;
import org.apache.spark.sql.connector.catalog.StagingTableCatalog;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableCatalogCapability;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.types.StructType;
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.scan.ChangesTable;
import skep.spark.table.Definition;
import skep.v1.History.HistoryPoint;
import skep.v1.TableServiceOuterClass.CreateTableResponse;
import skep.v1.TableServiceOuterClass.ListDatabasesResponse;

/**
 * Skep's transactional tables in Spark. As spark_catalog, it leaves all other tables to the session's own catalog.
 * docs/spark.md lists the settings.
 */
public final class SkepCatalog extends CatalogBase implements StagingTableCatalog {
  @Override
  public Set<TableCatalogCapability> capabilities() {
    return EnumSet.of(TableCatalogCapability.SUPPORT_COLUMN_DEFAULT_VALUE);
  }

  @Override
  public Identifier[] listTables(String[] namespace) throws NoSuchNamespaceException {
    if (session != null && !server.findDatabase(namespace).isPresent()) {
      return session.listTables(namespace);
    }
    checkExists(namespace);
    Set<Identifier> names = new TreeSet<>(Comparator.comparing(Identifier::toString));
    server.findDatabase(namespace).map(ListDatabasesResponse.Database::getName).ifPresent(
        database -> server.tables(database).forEach(table -> names.add(Identifier.of(new String[] {database}, table))));
    if (sessionHas(namespace)) {
      Collections.addAll(names, session.listTables(namespace));  // temporary views have no namespace
    }
    return names.toArray(new Identifier[0]);
  }

  @Override
  public boolean tableExists(Identifier name) {
    return server.find(name) != null || sessionHas(name.namespace()) && session.tableExists(name);
  }

  @Override
  public Table loadTable(Identifier name) throws NoSuchTableException {
    String[] namespace = name.namespace();
    boolean changes = namespace.length == 2 && name.name().equalsIgnoreCase("changes");
    Definition table = server.find(changes ? Identifier.of(new String[] {namespace[0]}, namespace[1]) : name);
    if (table != null) {
      return changes ? new ChangesTable(connection, table) : new SkepTable(connection, table, null);
    }
    try {
      return owner(name).loadTable(name);
    } catch (NoSuchTableException e) {
      if (server.findAny(name).isPresent()) {
        throw SkepException.notSupported(name + " is an external table or a view, which Spark reads through its Hive "
            + "support; enable that, and set spark.hadoop.hive.metastore.uris to the daemon's thrift.listen");
      }
      throw e;
    }
  }

  /** The catalog of a table that is not transactional. */
  private TableCatalog owner(Identifier name) throws NoSuchTableException {
    if (!sessionHas(name.namespace())) {
      throw new NoSuchTableException(name);
    }
    return session;
  }

  @Override
  public Table loadTable(Identifier name, String version) throws NoSuchTableException {
    return server.find(name) == null ? owner(name).loadTable(name, version)
        : loadPast(name, HistoryPoint.newBuilder().setVersion(ChangesTable.parseVersion("the version", version, 0)).build());
  }

  @Override
  public Table loadTable(Identifier name, long micros) throws NoSuchTableException {
    Instant time = DateTimeUtils.microsToInstant(micros);
    HistoryPoint.Builder point = HistoryPoint.newBuilder();
    point.getTimeBuilder().setSeconds(time.getEpochSecond()).setNanos(time.getNano());
    return server.find(name) == null ? owner(name).loadTable(name, micros) : loadPast(name, point.build());
  }

  private Table loadPast(Identifier name, HistoryPoint point) {
    try (Transaction txn = Transaction.forReading(connection)) {
      return new SkepTable(connection, new Definition(txn.version(ServerCatalog.nameOf(name), point).getTable()), point);
    }
  }

  @Override
  public void invalidateTable(Identifier name) {
    if (session != null && server.find(name) == null) {
      session.invalidateTable(name);
    }
  }

  private boolean isAcid(Map<String, String> properties) {
    String provider = properties.getOrDefault(PROP_PROVIDER, session == null ? AcidProvider.NAME : "");
    if (session == null && (!provider.equalsIgnoreCase(AcidProvider.NAME) || properties.containsKey("hive.stored-as"))) {
      throw SkepException.notSupported("the catalog " + name() + " has only transactional tables; say USING acid");
    }
    return provider.equalsIgnoreCase(AcidProvider.NAME);
  }

  @Override
  public Table createTable(Identifier name, Column[] columns, Transform[] partitioning, Map<String, String> properties)
      throws TableAlreadyExistsException, NoSuchNamespaceException {
    if (!isAcid(properties)) {
      return session.createTable(name, columns, partitioning, properties);
    }
    checkExists(name.namespace());
    CreateTableResponse created =
        connection.call(TableRequests.create(name, columns, partitioning, properties), CreateTableResponse.parser());
    return new SkepTable(connection, new Definition(created.getTable()), null);
  }

  @Override
  public StagedTable stageCreate(Identifier name, Column[] columns, Transform[] partitioning, Map<String, String> properties)
      throws TableAlreadyExistsException, NoSuchNamespaceException {
    if (isAcid(properties)) {
      checkExists(name.namespace());
      return NewTable.create(connection, TableRequests.create(name, columns, partitioning, properties), columns);
    }
    Table created = session.createTable(name, columns, partitioning, properties);
    return created == null ? null : new OtherStagedTable(created, () -> session.dropTable(name));
  }

  @Override
  public StagedTable stageReplace(Identifier name, Column[] columns, Transform[] partitioning,
      Map<String, String> properties) throws NoSuchNamespaceException {
    return stageCreateOrReplace(name, columns, partitioning, properties);
  }

  @Override
  public StagedTable stageCreateOrReplace(Identifier name, Column[] columns, Transform[] partitioning,
      Map<String, String> properties) throws NoSuchNamespaceException {
    Definition old = server.find(name);
    if (old != null && isAcid(properties)) {
      return NewTable.replace(connection, old, TableRequests.create(name, columns, partitioning, properties), columns);
    } else if (tableExists(name)) {
      if (old != null || isAcid(properties)) {
        throw SkepException.notSupported("cannot replace " + name + " with a table of another kind; drop it first");
      }
      session.dropTable(name);
    }
    try {
      return stageCreate(name, columns, partitioning, properties);
    } catch (TableAlreadyExistsException e) {
      throw new SkepException("ALREADY_EXISTS", name + " was created meanwhile; run the statement again", e);
    }
  }

  @Override
  public Table alterTable(Identifier name, TableChange... changes) throws NoSuchTableException {
    Definition table = server.find(name);
    return table == null ? owner(name).alterTable(name, changes)
        : new SkepTable(connection, server.alter(table, changes), null);
  }

  @Override
  public void renameTable(Identifier from, Identifier to) throws NoSuchTableException, TableAlreadyExistsException {
    if (server.find(from) != null) {
      throw ServerCatalog.useSkepctl("rename " + from);
    }
    owner(from).renameTable(from, to);
  }

  @Override
  public boolean dropTable(Identifier name) {
    return server.drop(name, false) || session != null && session.dropTable(name);
  }

  @Override
  public boolean purgeTable(Identifier name) {
    return server.drop(name, true) || session != null && session.purgeTable(name);
  }

  // Spark 3.5 declares these four, but calls those above.

  @Override
  public Table createTable(Identifier name, StructType schema, Transform[] keys, Map<String, String> properties)
      throws TableAlreadyExistsException, NoSuchNamespaceException {
    return createTable(name, CatalogV2Util.structTypeToV2Columns(schema), keys, properties);
  }

  @Override
  public StagedTable stageCreate(Identifier name, StructType schema, Transform[] keys, Map<String, String> properties)
      throws TableAlreadyExistsException, NoSuchNamespaceException {
    return stageCreate(name, CatalogV2Util.structTypeToV2Columns(schema), keys, properties);
  }

  @Override
  public StagedTable stageReplace(Identifier name, StructType schema, Transform[] keys, Map<String, String> properties)
      throws NoSuchNamespaceException {
    return stageCreateOrReplace(name, schema, keys, properties);
  }

  @Override
  public StagedTable stageCreateOrReplace(Identifier name, StructType schema, Transform[] keys,
      Map<String, String> properties) throws NoSuchNamespaceException {
    return stageCreateOrReplace(name, CatalogV2Util.structTypeToV2Columns(schema), keys, properties);
  }
}
