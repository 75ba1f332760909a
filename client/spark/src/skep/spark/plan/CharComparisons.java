package skep.spark.plan;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.BinaryComparison;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Greatest;
import org.apache.spark.sql.catalyst.expressions.In;
import org.apache.spark.sql.catalyst.expressions.InSet;
import org.apache.spark.sql.catalyst.expressions.InSubquery;
import org.apache.spark.sql.catalyst.expressions.Length;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.StringRPad;
import org.apache.spark.sql.catalyst.expressions.StringTrimRight;
import org.apache.spark.sql.catalyst.expressions.objects.StaticInvoke;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.catalyst.util.CharVarcharUtils;
import org.apache.spark.sql.types.CharType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.unsafe.types.UTF8String;
import scala.Option;
import scala.collection.JavaConverters;
import skep.spark.table.Definition;

/**
 * Spark pads its own char columns, and the constants that it compares with them, while those of a transactional table
 * have no padding. This optimizer rule makes the two comparable before Spark derives any filter from a comparison.
 */
public final class CharComparisons extends Rule<LogicalPlan> {
  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    return plan.transformAllExpressions(Plans.rule(test -> rewrite(test, operand -> isUnpadded(operand, plan))));
  }

  private static Expression rewrite(Expression test, Predicate<Expression> unpadded) {
    if (test instanceof BinaryComparison || test instanceof In) {
      List<Expression> operands = Plans.list(test.children());
      if (unpadded.test(operands.get(0)) || test instanceof BinaryComparison && unpadded.test(operands.get(1))) {
        return test.withNewChildren(Plans.seq(Lists.transform(operands, CharComparisons::trimmed)));
      }
    } else if (test instanceof InSet && unpadded.test(((InSet) test).child())) {
      Set<Object> values = JavaConverters.setAsJavaSet(((InSet) test).hset()).stream()
          .map(value -> value == null ? null : ((UTF8String) value).trimRight())
          .collect(Collectors.toSet());
      return new InSet(((InSet) test).child(), JavaConverters.asScalaSet(values).toSet());
    } else if (test instanceof InSubquery) {
      List<Expression> operands = new ArrayList<>(Plans.list(test.children()));
      List<Attribute> listed = Plans.list(((InSubquery) test).query().plan().output());
      for (int i = 0; i < operands.size() - 1; i++) {
        operands.set(i, unpadded.test(operands.get(i)) ? padded(operands.get(i), paddedLength(listed.get(i)))
            : unpadded.test(listed.get(i)) ? trimmed(operands.get(i)) : operands.get(i));
      }
      return test.withNewChildren(Plans.seq(operands));
    }
    return test;
  }

  /** Never cuts the value. */
  private static Expression padded(Expression value, int length) {
    List<Expression> lengths = Arrays.asList(new Length(value), Literal.create(length, DataTypes.IntegerType));
    return length == 0 ? value
        : new StringRPad(value, new Greatest(Plans.seq(lengths)), Literal.create(" ", DataTypes.StringType));
  }

  private static Expression trimmed(Expression operand) {
    if (operand instanceof Literal && ((Literal) operand).value() instanceof UTF8String) {
      return new Literal(((UTF8String) ((Literal) operand).value()).trimRight(), operand.dataType());
    }
    return paddedLength(operand) > 0 ? new StringTrimRight(operand) : operand;
  }

  /** Spark's own files keep the mark of a column that was copied into them, but may hold any text. */
  private static boolean isUnpadded(Expression operand, LogicalPlan plan) {
    return operand instanceof Attribute && ((Attribute) operand).metadata().contains(Definition.UNPADDED_CHAR)
        && operand.dataType().equals(DataTypes.StringType)
        && Plans.nodes(plan, LogicalPlan.class)
            .filter(node -> node.nodeName().matches("LogicalRelation|HiveTableRelation"))
            .noneMatch(relation -> relation.outputSet().contains((Attribute) operand));
  }

  /** 0 unless it is a char column of Spark's, or the call by which a scan pads one. */
  private static int paddedLength(Expression operand) {
    if (operand instanceof StaticInvoke && ((StaticInvoke) operand).functionName().equals("readSidePadding")) {
      return (Integer) operand.children().apply(1).eval(null);
    }
    Option<DataType> type =
        operand instanceof Attribute ? CharVarcharUtils.getRawType(((Attribute) operand).metadata()) : Option.empty();
    return type.isDefined() && type.get() instanceof CharType ? ((CharType) type.get()).length() : 0;
  }
}
