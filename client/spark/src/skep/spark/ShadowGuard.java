package skep.spark;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.NoopCommand;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.catalyst.util.StringUtils;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.execution.command.AlterTableRenameCommand;
import org.apache.spark.sql.execution.command.CreateTableLikeCommand;
import org.apache.spark.sql.execution.command.CreateViewCommand;
import org.apache.spark.sql.execution.command.ShowTablesCommand;
import scala.collection.JavaConverters;
import skep.spark.plan.Plans;
import skep.spark.rpc.SkepException;

/**
 * Spark creates its own tables and views without asking a catalog. This optimizer rule keeps them from taking the name
 * or the place of a transactional table, and lets them into the daemon's databases. It also refuses SHOW TABLE
 * EXTENDED where that would omit a transactional table.
 */
final class ShadowGuard extends Rule<LogicalPlan> {
  private static final Pattern CREATE_TABLE = Pattern.compile("Create(DataSource|Hive)?Table(AsSelect)?Command");

  private final SparkSession session;

  ShadowGuard(SparkSession session) {
    this.session = session;
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    // No other plan should load the catalog, whose settings may not be complete yet.
    boolean namesTables = CREATE_TABLE.matcher(plan.nodeName()).matches() || plan instanceof CreateTableLikeCommand
        || plan instanceof AlterTableRenameCommand || plan instanceof ShowTablesCommand
        || plan instanceof CreateViewCommand && ((CreateViewCommand) plan).name().database().isDefined();
    return !namesTables ? plan : SkepCatalog.of(session, "spark_catalog").map(catalog -> guard(catalog, plan)).orElse(plan);
  }

  private LogicalPlan guard(SkepCatalog catalog, LogicalPlan plan) {
    if (CREATE_TABLE.matcher(plan.nodeName()).matches()) {
      List<Object> arguments = Plans.arguments(plan);
      CatalogTable table = (CatalogTable) arguments.get(0);
      // The metastore endpoint creates an empty table of Hive's syntax itself.
      if (!plan.nodeName().equals("CreateTableCommand")
          && "true".equalsIgnoreCase(JavaConverters.mapAsJavaMap(table.properties()).get("transactional"))) {
        throw SkepException.notSupported(table.identifier() + " would not be transactional; create it with USING acid");
      }
      boolean mayExist = arguments.contains(true) || arguments.contains(SaveMode.Ignore);
      return claim(catalog, plan, qualified(table.identifier()), mayExist);
    } else if (plan instanceof CreateViewCommand) {
      return claim(catalog, plan, qualified(((CreateViewCommand) plan).name()), ((CreateViewCommand) plan).allowExisting());
    } else if (plan instanceof CreateTableLikeCommand) {
      CreateTableLikeCommand like = (CreateTableLikeCommand) plan;
      if (like.provider().contains(AcidProvider.NAME) || catalog.server.find(qualified(like.sourceTable())) != null) {
        throw ServerCatalog.useSkepctl("use CREATE TABLE LIKE with a transactional table");
      }
      return claim(catalog, plan, qualified(like.targetTable()), like.ifNotExists());
    } else if (plan instanceof AlterTableRenameCommand && ((AlterTableRenameCommand) plan).oldName().database().nonEmpty()) {
      AlterTableRenameCommand rename = (AlterTableRenameCommand) plan;
      return claim(catalog, plan, Identifier.of(qualified(rename.oldName()).namespace(), rename.newName().table()), false);
    } else if (plan instanceof ShowTablesCommand && ((ShowTablesCommand) plan).isExtended()) {
      refuseIncompleteListing(catalog, (ShowTablesCommand) plan);
    }
    return plan;
  }

  /** dbt looks for the first words of the error, and then uses SHOW TABLES. */
  private void refuseIncompleteListing(SkepCatalog catalog, ShowTablesCommand show) {
    String[] database = {show.databaseName().getOrElse(() -> session.catalog().currentDatabase())};
    if (catalog.server.findDatabase(database).isPresent()) {
      List<String> unlisted = new ArrayList<>(catalog.server.tables(database[0]));
      unlisted.removeAll(catalog.sessionTables(database));
      if (StringUtils.filterPattern(Plans.seq(unlisted), show.tableIdentifierPattern().getOrElse(() -> "*")).nonEmpty()) {
        throw SkepException.notSupported("SHOW TABLE EXTENDED is not supported for v2 tables, such as the transactional "
            + "ones of " + database[0] + "; use SHOW TABLES and DESCRIBE EXTENDED");
      }
    }
  }

  private Identifier qualified(TableIdentifier name) {
    String database = name.database().getOrElse(() -> session.catalog().currentDatabase());
    return Identifier.of(new String[] {database}, name.table());
  }

  private LogicalPlan claim(SkepCatalog catalog, LogicalPlan plan, Identifier name, boolean mayExist) {
    if (catalog.server.find(name) == null) {
      catalog.shareWithSession(name.namespace());
      return plan;
    } else if (mayExist) {
      return new NoopCommand(plan.nodeName(), scala.collection.immutable.List$.MODULE$.empty());
    }
    throw new SkepException("ALREADY_EXISTS", name + " is a transactional table; choose another name, or write to it with "
        + "INSERT, writeTo(), insertInto() or format(\"acid\")");
  }
}
