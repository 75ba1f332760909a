package skep.spark;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.sql.ExperimentalMethods;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.NoopCommand;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.execution.command.AlterTableRenameCommand;
import org.apache.spark.sql.execution.command.CreateTableLikeCommand;
import org.apache.spark.sql.execution.command.CreateViewCommand;
import scala.collection.JavaConverters;
import skep.spark.rpc.SkepException;

/**
 * Spark creates its own tables and views without asking a catalog. This optimizer rule keeps them from taking the name
 * or the place of a transactional table, and lets them into the daemon's databases.
 */
final class ShadowGuard extends Rule<LogicalPlan> {
  private final CatalogBase catalog;

  private ShadowGuard(CatalogBase catalog) {
    this.catalog = catalog;
  }

  static void install(SparkSession session, CatalogBase catalog) {
    ExperimentalMethods methods = session.sessionState().experimentalMethods();
    List<Rule<LogicalPlan>> rules = new ArrayList<>(JavaConverters.seqAsJavaList(methods.extraOptimizations()));
    rules.removeIf(ShadowGuard.class::isInstance);  // of the session from which this was cloned
    rules.add(new ShadowGuard(catalog));
    methods.extraOptimizations_$eq(JavaConverters.asScalaBuffer(rules).toList());
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    if (plan.nodeName().matches("Create(DataSource|Hive)?Table(AsSelect)?Command")) {
      List<Object> arguments = Lists.newArrayList(JavaConverters.asJavaIterator(plan.productIterator()));
      CatalogTable table = (CatalogTable) arguments.get(0);
      // The metastore endpoint creates an empty table of Hive's syntax itself.
      if (!plan.nodeName().equals("CreateTableCommand")
          && "true".equalsIgnoreCase(JavaConverters.mapAsJavaMap(table.properties()).get("transactional"))) {
        throw SkepException.notSupported(table.identifier() + " would not be transactional; create it with USING acid");
      }
      return claim(plan, qualified(table.identifier()), arguments.contains(true) || arguments.contains(SaveMode.Ignore));
    } else if (plan instanceof CreateViewCommand && ((CreateViewCommand) plan).name().database().isDefined()) {
      return claim(plan, qualified(((CreateViewCommand) plan).name()), ((CreateViewCommand) plan).allowExisting());
    } else if (plan instanceof CreateTableLikeCommand) {
      CreateTableLikeCommand like = (CreateTableLikeCommand) plan;
      if (like.provider().contains(AcidProvider.NAME) || catalog.server.find(qualified(like.sourceTable())) != null) {
        throw ServerCatalog.useSkepctl("use CREATE TABLE LIKE with a transactional table");
      }
      return claim(plan, qualified(like.targetTable()), like.ifNotExists());
    } else if (plan instanceof AlterTableRenameCommand && ((AlterTableRenameCommand) plan).oldName().database().nonEmpty()) {
      AlterTableRenameCommand rename = (AlterTableRenameCommand) plan;
      return claim(plan, Identifier.of(qualified(rename.oldName()).namespace(), rename.newName().table()), false);
    }
    return plan;
  }

  private static Identifier qualified(TableIdentifier name) {
    String database = name.database().getOrElse(() -> SparkSession.active().catalog().currentDatabase());
    return Identifier.of(new String[] {database}, name.table());
  }

  private LogicalPlan claim(LogicalPlan plan, Identifier name, boolean mayExist) {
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
