package skep.spark;

import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NamespaceAlreadyExistsException;
import org.apache.spark.sql.catalyst.analysis.NoSuchFunctionException;
import org.apache.spark.sql.catalyst.analysis.NoSuchNamespaceException;
import org.apache.spark.sql.catalyst.analysis.NonEmptyNamespaceException;
import org.apache.spark.sql.connector.catalog.CatalogExtension;
import org.apache.spark.sql.connector.catalog.CatalogPlugin;
import org.apache.spark.sql.connector.catalog.FunctionCatalog;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.NamespaceChange;
import org.apache.spark.sql.connector.catalog.SupportsNamespaces;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.functions.UnboundFunction;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.slf4j.LoggerFactory;
import skep.spark.rpc.Connection;
import skep.spark.write.Placement;
import skep.v1.TableServiceOuterClass.ListDatabasesResponse;

/** The databases and functions of {@link SkepCatalog}: those of the daemon, and those of the session's own catalog. */
abstract class CatalogBase implements CatalogExtension {
  Connection connection;
  ServerCatalog server;
  /** Null unless this is spark_catalog. */
  TableCatalog session;
  private FunctionCatalog functions;
  private String name;

  @Override
  public void initialize(String catalog, CaseInsensitiveStringMap options) {
    name = catalog;
    connection = Connection.of(catalog, options);
    server = new ServerCatalog(connection);
  }

  @Override
  public void setDelegateCatalog(CatalogPlugin delegate) {
    functions = (FunctionCatalog) delegate;
    // To resolve default values, Spark makes a second instance with only its built-in functions.
    if (delegate instanceof TableCatalog) {
      session = (TableCatalog) delegate;
      ShadowGuard.install(SparkSession.active(), this);
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public String[] defaultNamespace() {
    return session == null ? new String[] {"default"} : session.defaultNamespace();
  }

  private SupportsNamespaces databases() {
    return (SupportsNamespaces) session;
  }

  boolean sessionHas(String[] namespace) {
    return session != null && databases().namespaceExists(namespace);
  }

  @Override
  public boolean namespaceExists(String[] namespace) {
    return sessionHas(namespace) || server.findDatabase(namespace).isPresent();
  }

  /** Without Hive support, the session's catalog knows none of the daemon's databases. */
  void shareWithSession(String[] namespace) {
    if (SQLConf.get().getConfString("spark.sql.catalogImplementation").equals("in-memory")
        && !sessionHas(namespace) && server.findDatabase(namespace).isPresent()) {
      try {
        createNamespace(namespace, Collections.emptyMap());
      } catch (NamespaceAlreadyExistsException e) {
        LoggerFactory.getLogger(getClass()).debug("Another thread has created {}", namespace[0]);
      }
    }
  }

  void checkExists(String[] namespace) throws NoSuchNamespaceException {
    if (!namespaceExists(namespace) && !Arrays.equals(namespace, defaultNamespace())) {
      throw new NoSuchNamespaceException(namespace);
    }
  }

  @Override
  public String[][] listNamespaces() throws NoSuchNamespaceException {
    Set<String> names = new TreeSet<>();
    server.databases("").forEach(database -> names.add(database.getName()));
    if (session != null) {
      Arrays.stream(databases().listNamespaces()).forEach(namespace -> names.add(namespace[0]));
    }
    return names.stream().map(database -> new String[] {database}).toArray(String[][]::new);
  }

  @Override
  public String[][] listNamespaces(String[] namespace) throws NoSuchNamespaceException {
    if (namespace.length == 0) {
      return listNamespaces();
    }
    checkExists(namespace);
    return new String[0][];
  }

  @Override
  public Map<String, String> loadNamespaceMetadata(String[] namespace) throws NoSuchNamespaceException {
    if (sessionHas(namespace)) {
      return databases().loadNamespaceMetadata(namespace);
    }
    ListDatabasesResponse.Database database =
        server.findDatabase(namespace).orElseThrow(() -> new NoSuchNamespaceException(namespace));
    Map<String, String> metadata = new HashMap<>(database.getPropertiesMap());
    metadata.put(SupportsNamespaces.PROP_COMMENT, database.getComment());
    metadata.put(SupportsNamespaces.PROP_LOCATION, database.getLocation());
    metadata.put(SupportsNamespaces.PROP_OWNER, database.getOwner());
    return metadata;
  }

  /** The daemon creates a database with its first table. */
  @Override
  public void createNamespace(String[] namespace, Map<String, String> metadata) throws NamespaceAlreadyExistsException {
    if (session == null) {
      throw ServerCatalog.useSkepctl("create a database in the catalog " + name);
    }
    databases().createNamespace(namespace, metadata);
  }

  @Override
  public void alterNamespace(String[] namespace, NamespaceChange... changes) throws NoSuchNamespaceException {
    checkExists(namespace);
    if (!sessionHas(namespace)) {
      throw ServerCatalog.useSkepctl("alter the database " + namespace[0]);
    }
    databases().alterNamespace(namespace, changes);
  }

  @Override
  public boolean dropNamespace(String[] namespace, boolean cascade)
      throws NoSuchNamespaceException, NonEmptyNamespaceException {
    if (server.findDatabase(namespace).isPresent() && !server.tables(namespace[0]).isEmpty()) {
      throw ServerCatalog.useSkepctl("drop the database " + namespace[0] + ", which has transactional tables");
    }
    boolean dropped = sessionHas(namespace) && databases().dropNamespace(namespace, cascade);
    if (server.findDatabase(namespace).isPresent()) {
      server.dropDatabase(namespace[0]);
      return true;
    }
    return dropped;
  }

  @Override
  public Identifier[] listFunctions(String[] namespace) throws NoSuchNamespaceException {
    return sessionHas(namespace) ? functions.listFunctions(namespace) : new Identifier[0];
  }

  @Override
  public UnboundFunction loadFunction(Identifier function) throws NoSuchFunctionException {
    UnboundFunction own = Placement.function(function);
    if (own == null && functions == null) {
      throw new NoSuchFunctionException(function);
    }
    return own != null ? own : functions.loadFunction(function);
  }
}
