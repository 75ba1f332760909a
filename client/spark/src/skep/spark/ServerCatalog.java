package skep.spark;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableChange;
import skep.spark.rpc.Connection;
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.table.Definition;
import skep.v1.LockOuterClass.LockKind;
import skep.v1.TableOuterClass.Table;
import skep.v1.TableOuterClass.TableKind;
import skep.v1.TableOuterClass.TableName;
import skep.v1.TableServiceOuterClass.DropDatabaseRequest;
import skep.v1.TableServiceOuterClass.DropDatabaseResponse;
import skep.v1.TableServiceOuterClass.DropTableRequest;
import skep.v1.TableServiceOuterClass.DropTableResponse;
import skep.v1.TableServiceOuterClass.GetTableRequest;
import skep.v1.TableServiceOuterClass.GetTableResponse;
import skep.v1.TableServiceOuterClass.ListDatabasesRequest;
import skep.v1.TableServiceOuterClass.ListDatabasesResponse;
import skep.v1.TableServiceOuterClass.ListTablesRequest;
import skep.v1.TableServiceOuterClass.ListTablesResponse;
import skep.v1.TableServiceOuterClass.UpdateTableRequest;
import skep.v1.TableServiceOuterClass.UpdateTableResponse;
import skep.v1.TransactionServiceOuterClass.CommitTransactionRequest;
import skep.v1.TransactionServiceOuterClass.TableAlteration;

/** The daemon's databases and tables, by Spark's names. */
final class ServerCatalog {
  private static final Pattern NAME = Pattern.compile("\\w{1,128}");
  private static final int PAGE_SIZE = 1000;

  private final Connection connection;

  ServerCatalog(Connection connection) {
    this.connection = connection;
  }

  static SkepException useSkepctl(String action) {
    return SkepException.notSupported("Spark cannot " + action + "; run the statement with `skepctl sql`");
  }

  private static boolean isDatabase(String[] namespace) {
    return namespace.length == 1 && NAME.matcher(namespace[0]).matches();
  }

  static TableName nameOf(Identifier name) {
    return TableName.newBuilder().setDatabase(String.join(".", name.namespace())).setTable(name.name()).build();
  }

  private static boolean isTransactional(Table table) {
    return table.getKind() == TableKind.TABLE_KIND_FULL_ACID || table.getKind() == TableKind.TABLE_KIND_INSERT_ONLY;
  }

  /** Of any kind. */
  Optional<Table> findAny(Identifier name) {
    if (!isDatabase(name.namespace()) || !NAME.matcher(name.name()).matches()) {
      return Optional.empty();
    }
    try {
      GetTableRequest.Builder request = GetTableRequest.newBuilder().setName(nameOf(name)).setKnowsPartitionStorage(true);
      return Optional.of(connection.call(request, GetTableResponse.parser()).getTable());
    } catch (SkepException e) {
      if (e.is("NO_SUCH_TABLE") || e.is("PERMISSION_DENIED") && !findDatabase(name.namespace()).isPresent()) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Returns null unless there is a transactional one. */
  Definition find(Identifier name) {
    return findAny(name).filter(ServerCatalog::isTransactional).map(Definition::new).orElse(null);
  }

  /** The transactional ones of a database that exists. */
  List<String> tables(String database) {
    List<String> names = new ArrayList<>();
    ListTablesRequest.Builder request = ListTablesRequest.newBuilder().setDatabase(database).setPageSize(PAGE_SIZE);
    do {
      ListTablesResponse page = connection.call(request, ListTablesResponse.parser());
      page.getTablesList().stream().filter(ServerCatalog::isTransactional).forEach(it -> names.add(it.getName().getTable()));
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    return names;
  }

  Optional<ListDatabasesResponse.Database> findDatabase(String[] namespace) {
    return !isDatabase(namespace) ? Optional.empty() : databases(Ascii.toLowerCase(namespace[0])).stream().findFirst();
  }

  /** All if the name is empty. */
  List<ListDatabasesResponse.Database> databases(String name) {
    List<ListDatabasesResponse.Database> all = new ArrayList<>();
    ListDatabasesRequest.Builder request = ListDatabasesRequest.newBuilder().setName(name).setPageSize(PAGE_SIZE);
    do {
      ListDatabasesResponse page = connection.call(request, ListDatabasesResponse.parser());
      all.addAll(page.getDatabasesList());
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    return all;
  }

  void dropDatabase(String name) {
    connection.call(DropDatabaseRequest.newBuilder().setName(name), DropDatabaseResponse.parser());
  }

  Definition alter(Definition table, TableChange[] changes) {
    UpdateTableRequest.Builder request = UpdateTableRequest.newBuilder().setName(table.name());
    for (TableChange change : changes) {
      TableChange.SetProperty set = change instanceof TableChange.SetProperty ? (TableChange.SetProperty) change : null;
      if (set != null && !set.property().equals(TableCatalog.PROP_LOCATION) && !set.property().equals(NewTable.FORMAT)) {
        request.putSetProperties(set.property(), set.value());
      } else if (change instanceof TableChange.RemoveProperty) {
        request.addUnsetProperties(((TableChange.RemoveProperty) change).property());
      } else {
        throw useSkepctl("alter more than the properties of " + table);
      }
    }
    return new Definition(connection.call(request, UpdateTableResponse.parser()).getTable());
  }

  /** Returns false unless there is a transactional one. */
  boolean drop(Identifier name, boolean purge) {
    Definition table = find(name);
    if (table == null) {
      return false;
    } else if (table.proto().hasView() || table.proto().getMaterializedViewsCount() > 0) {
      throw useSkepctl("drop " + table + ", which is a materialized view or the source of one");
    }
    boolean skipsTrash = purge || Stream.of("auto.purge", "skip.trash").map(table::property).anyMatch(Boolean::parseBoolean);
    try (Transaction txn = Transaction.withLock(connection, table.lock(LockKind.LOCK_KIND_EXCLUSIVE).build())) {
      txn.call(DropTableRequest.newBuilder().setTxnId(txn.id()).setName(table.name()), DropTableResponse.parser());
      txn.commit(CommitTransactionRequest.newBuilder()
          .addAlterations(TableAlteration.newBuilder().setTable(table.name()).setPurge(true).setTrash(!skipsTrash)));
    }
    return true;
  }
}
