package skep.spark.table;

import com.google.common.collect.Lists;
import java.io.Serializable;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.BindReferences;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.package$;
import scala.collection.JavaConverters;

/** Any deterministic condition of Spark's, which is evaluated outside of a plan. */
public final class BoundFilter implements Serializable {
  public final List<String> columns;
  /** On a row of those columns. */
  public final Expression expression;

  public BoundFilter(Expression filter) {
    List<Attribute> attributes = JavaConverters.seqAsJavaList(filter.references().toSeq());
    columns = attributes.stream().map(Attribute::name).collect(Collectors.toList());
    expression = BindReferences.bindReference(filter, package$.MODULE$.AttributeSeq(filter.references().toSeq()), false);
  }

  public boolean isTrue(Function<String, Object> values) {
    return Boolean.TRUE.equals(expression.eval(new GenericInternalRow(Lists.transform(columns, values::apply).toArray())));
  }
}
