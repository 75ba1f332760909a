package skep.spark;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.CatalogPlugin;
import org.apache.spark.sql.connector.catalog.Identifier;
import scala.Tuple2;
import scala.collection.immutable.Seq;
import skep.spark.plan.Caller;
import skep.spark.plan.Plans;
import skep.spark.rpc.SkepException;

/**
 * Makes DataFrameWriter.insertInto pass its options on. Unless the writer has a format, Spark does that only for catalogs
 * other than spark_catalog. So the catalog goes by another name from the moment that insertInto has parsed the name of a
 * transactional table until it loads that table.
 *
 * <p>Without the extension the jar does not see that name. It then takes the other name for every insertInto, and hands
 * the tables that are not transactional back to Spark.
 */
final class InsertIntoRoute {
  private static final ThreadLocal<Boolean> RENAMED = ThreadLocal.withInitial(() -> false);
  private static final ThreadLocal<Boolean> UNQUALIFIED = ThreadLocal.withInitial(() -> false);

  private InsertIntoRoute() {}

  /** Returns the name for Spark to use. A full one keeps it from asking for the current database meanwhile. */
  static Seq<String> begin(SparkSession session, List<String> name) {
    Tuple2<CatalogPlugin, Identifier> found =
        session.sessionState().analyzer().CatalogAndIdentifier().unapply(Plans.seq(name)).get();
    if (!(found._1() instanceof SkepCatalog) || session.sessionState().catalog().isTempView(Plans.seq(name))
        || ((SkepCatalog) found._1()).server.find(found._2()) == null) {
      return Plans.seq(name);
    }
    List<String> full = Arrays.asList(found._1().name(), found._2().namespace()[0], found._2().name());
    RENAMED.set(true);
    return Plans.seq(full);
  }

  /** For a session without the extension. Returns whether insertInto is looking for the catalog of its table. */
  static boolean beginUnseen() {
    if (!Caller.insertIntoCalls("unapply") || AcidProvider.isChosen()) {
      return false;
    }
    RENAMED.set(true);
    return true;
  }

  /** Spark has asked for the current database, so the name has only one part. */
  static String[] currentNamespace() {
    UNQUALIFIED.set(true);
    return new String[] {SparkSession.active().sessionState().catalog().getCurrentDatabase()};
  }

  static String nameOf(String catalog) {
    return RENAMED.get() ? catalog + "_with_options" : catalog;
  }

  /** Returns whether insertInto has come this way. */
  static boolean end(Identifier table) {
    final boolean renamed = RENAMED.get();
    boolean unqualified = UNQUALIFIED.get();
    RENAMED.remove();
    UNQUALIFIED.remove();
    if (unqualified && SparkSession.active().sessionState().catalog().isTempView(Plans.seq(Arrays.asList(table.name())))) {
      removeDatabase(table);
    }
    return renamed;
  }

  /** Spark has put the current database before the name of a temporary view, and would look for a table. */
  private static void removeDatabase(Identifier view) {
    try {
      Field namespace = view.getClass().getDeclaredField("namespace");
      namespace.setAccessible(true);
      namespace.set(view, new String[0]);
    } catch (ReflectiveOperationException error) {
      throw SkepException.notSupported(view.name() + " is a temporary view; to insert through it, set "
          + "spark.sql.extensions=skep.spark.SkepExtensions");
    }
  }
}
