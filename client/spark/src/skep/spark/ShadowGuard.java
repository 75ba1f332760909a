package skep.spark;

import java.util.ArrayList;
import java.util.List;
import org.apache.spark.sql.ExperimentalMethods;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Identifier;
import scala.collection.JavaConverters;
import skep.spark.rpc.SkepException;

/**
 * Spark creates tables in its own formats without asking a catalog. This refuses those statements where their rows
 * would silently miss a transactional table.
 */
final class ShadowGuard extends Rule<LogicalPlan> {
  private final ServerCatalog server;

  private ShadowGuard(ServerCatalog server) {
    this.server = server;
  }

  static void install(SparkSession session, ServerCatalog server) {
    ExperimentalMethods methods = session.sessionState().experimentalMethods();
    List<Rule<LogicalPlan>> rules = new ArrayList<>(JavaConverters.seqAsJavaList(methods.extraOptimizations()));
    rules.removeIf(ShadowGuard.class::isInstance);  // of the session from which this was cloned
    rules.add(new ShadowGuard(server));
    methods.extraOptimizations_$eq(JavaConverters.asScalaBuffer(rules).toList());
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    String command = plan.nodeName();
    boolean writes = command.matches("Create(DataSource|Hive)TableAsSelectCommand");
    if (writes || command.equals("CreateDataSourceTableCommand")) {
      CatalogTable table = (CatalogTable) plan.productElement(0);
      String name = table.identifier().table();
      String database = table.identifier().database().getOrElse(() -> SparkSession.active().catalog().currentDatabase());
      if ("true".equalsIgnoreCase(JavaConverters.mapAsJavaMap(table.properties()).get("transactional"))) {
        throw SkepException.notSupported(name + " would not be transactional; create it with USING acid");
      } else if (writes && server.find(Identifier.of(new String[] {database}, name)) != null) {
        throw new SkepException("ALREADY_EXISTS", database + "." + name + " is a transactional table; write to it with "
            + "INSERT, writeTo(), insertInto() or format(\"acid\")");
      }
    }
    return plan;
  }
}
