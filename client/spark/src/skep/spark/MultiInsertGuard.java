package skep.spark;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.Command;
import org.apache.spark.sql.catalyst.plans.logical.InsertIntoStatement;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Union;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.execution.QueryExecution;
import skep.spark.plan.Plans;
import skep.spark.rpc.SkepException;
import skep.spark.table.Definition;
import skep.spark.write.RunningStatement;

/**
 * Spark 3.5 runs each insert of a statement as a query of its own, which sees what the earlier ones have committed. This
 * optimizer rule refuses the first if that would matter. It finds the others in the statement's text.
 */
final class MultiInsertGuard extends Rule<LogicalPlan> {
  private static final Pattern INSERT = Pattern.compile("\\binsert\\b", Pattern.CASE_INSENSITIVE);
  /** The inserts of one run of a statement share this object. */
  private static final ThreadLocal<String> ACCEPTED = new ThreadLocal<>();

  private final SparkSession session;

  MultiInsertGuard(SparkSession session) {
    this.session = session;
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    LogicalPlan running = plan instanceof Command ? Plans.running().map(QueryExecution::analyzed).orElse(null) : null;
    String text = running instanceof Command ? Plans.text(running) : "";
    if (text != ACCEPTED.get() && INSERT.split(text, 3).length == 3) {
      check(inserts(text, running));
      ACCEPTED.set(text);
    }
    return plan;
  }

  private List<LogicalPlan> inserts(String text, LogicalPlan running) {
    boolean isMultiInsert = false;
    try {
      LogicalPlan parsed = session.sessionState().sqlParser().parsePlan(text);
      isMultiInsert = Plans.nodes(parsed, Union.class).anyMatch(union -> Plans.list(union.children()).stream()
          .anyMatch(InsertIntoStatement.class::isInstance));
      return !isMultiInsert ? Collections.emptyList()
          : Plans.list(Plans.nodes(Plans.analyze(session, parsed), Union.class).findFirst().get().children());
    } catch (Exception e) {  // The text lacks the values of parameters. All inserts share the FROM clause of this one.
      return isMultiInsert ? Arrays.asList(running, running) : Collections.emptyList();
    }
  }

  private static void check(List<LogicalPlan> inserts) {
    List<Definition> written = new ArrayList<>();
    for (LogicalPlan insert : inserts) {
      for (Definition table : written) {
        if (RunningStatement.countReads(insert, table) > 0) {
          throw SkepException.notSupported("one insert of the statement writes " + table + ", and a later one would read "
              + "the result; put the insert into " + table + " last, or read it with VERSION AS OF");
        }
      }
      if (insert instanceof V2WriteCommand) {
        SkepTable.of(((V2WriteCommand) insert).table()).ifPresent(target -> written.add(target.table));
      }
    }
  }
}
