package skep.spark;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.LogicalExpressions;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.Transform;
import skep.spark.plan.Caller;
import skep.spark.table.Definition;
import skep.spark.table.Types;
import skep.v1.TableOuterClass.Bucketing;
import skep.v1.TableServiceOuterClass.CreateTableRequest;

/**
 * A table's partition columns and buckets as Spark's transforms. When saveAsTable appends, Spark compares these with the
 * writer's letter by letter. So a table that it has created keeps the writer's spelling for that check.
 */
final class Partitioning {
  private static final String SPELLING = "_meta.spark.spelling";

  private Partitioning() {}

  static void keepSpelling(Transform[] given, CreateTableRequest.Builder request) {
    if (given.length > 0 && Caller.isWriter("saveAsTable")) {
      request.putProperties(SPELLING, Arrays.stream(given)
          .flatMap(transform -> Arrays.stream(transform.arguments()))
          .filter(NamedReference.class::isInstance)
          .map(column -> ((NamedReference) column).fieldNames()[0])
          .collect(Collectors.joining("/")));
    }
  }

  static Transform[] of(Definition table) {
    boolean asGiven = !table.property(SPELLING).isEmpty() && Caller.isWriter("checkPartitioningMatches");
    List<String> spellings = asGiven ? Arrays.asList(table.property(SPELLING).split("/")) : Collections.emptyList();
    Function<Collection<String>, NamedReference[]> columns = names -> names.stream()
        .map(name -> spellings.stream().filter(name::equalsIgnoreCase).findFirst().orElse(name))
        .map(name -> Expressions.column(Types.quoted(name)))
        .toArray(NamedReference[]::new);
    List<Transform> all = new ArrayList<>();
    for (NamedReference key : columns.apply(Arrays.asList(table.keys().fieldNames()))) {
      all.add(LogicalExpressions.identity(key));
    }
    Bucketing buckets = table.proto().getBucketing();
    if (buckets.getCount() > 0) {
      NamedReference[] hashed = columns.apply(buckets.getColumnsList());
      all.add(asGiven && !table.sortOrder().isEmpty()
          ? LogicalExpressions.bucket(buckets.getCount(), hashed, columns.apply(table.sortOrder().keySet()))
          : LogicalExpressions.bucket(buckets.getCount(), hashed));
    }
    return all.toArray(new Transform[0]);
  }
}
