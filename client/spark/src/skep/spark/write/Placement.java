package skep.spark.write;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.functions.BoundFunction;
import org.apache.spark.sql.connector.catalog.functions.ScalarFunction;
import org.apache.spark.sql.connector.catalog.functions.UnboundFunction;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.SortDirection;
import org.apache.spark.sql.connector.expressions.SortOrder;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import skep.spark.rpc.SkepException;
import skep.spark.table.Definition;
import skep.spark.table.Kind;
import skep.spark.table.Types;

/**
 * Has Spark bring the rows of each file together, so that a task has one file open and a bucket has one writer. The
 * catalog offers Spark the functions for that.
 */
public final class Placement {
  private static final String BUCKET = "skep_bucket";
  private static final String PARTITION = "skep_partition";

  private Placement() {}

  /** Equal for the rows of one partition and bucket. */
  static List<Expression> keys(Definition table) {
    List<Expression> keys = new ArrayList<>();
    for (StructField key : table.keys().fields()) {
      Kind kind = Kind.of(key.dataType());
      Expression value = column(key.name());
      keys.add(kind.isText() ? Expressions.apply(PARTITION, value, Expressions.literal(kind == Kind.CHAR)) : value);
    }
    if (table.proto().getBucketing().getCount() > 0) {
      Expression hash = Expressions.literal(BucketHash.describe(table));
      Stream<Expression> columns = table.proto().getBucketing().getColumnsList().stream().map(Placement::column);
      keys.add(Expressions.apply(BUCKET, Stream.concat(Stream.of(hash), columns).toArray(Expression[]::new)));
    }
    return keys;
  }

  static SortOrder[] order(Definition table) {
    List<SortOrder> order = new ArrayList<>();
    keys(table).forEach(key -> order.add(Expressions.sort(key, SortDirection.ASCENDING)));
    if (table.sortOrder().isEmpty() && !table.property("SORTBUCKETCOLSPREFIX").isEmpty()) {
      throw SkepException.notSupported(table + " is sorted, but its order is not on record; set the property "
          + Definition.SORTED_BY + " to the columns of its SORTED BY clause");
    }
    table.sortOrder().forEach((name, descends) ->
        order.add(Expressions.sort(column(name), descends ? SortDirection.DESCENDING : SortDirection.ASCENDING)));
    return order.toArray(new SortOrder[0]);
  }

  private static Expression column(String name) {
    return Expressions.column(Types.quoted(name));
  }

  /** Returns null for any other name. */
  public static UnboundFunction function(Identifier name) {
    boolean known = name.namespace().length == 0 && (name.name().equals(BUCKET) || name.name().equals(PARTITION));
    return known ? new KeyFunction(name.name(), new StructType()) : null;
  }

  private static final class KeyFunction implements UnboundFunction, ScalarFunction<Object> {
    private static final UTF8String NULL_PARTITION = UTF8String.fromString(Definition.NULL_PARTITION);

    private final String name;
    private final StructType input;
    private transient BucketHash hash;

    KeyFunction(String name, StructType input) {
      this.name = name;
      this.input = input;
    }

    @Override
    public Object produceResult(InternalRow row) {
      if (name.equals(PARTITION)) {
        UTF8String text = row.isNullAt(0) ? UTF8String.EMPTY_UTF8 : row.getUTF8String(0);
        UTF8String unpadded = row.getBoolean(1) ? text.trimRight() : text;
        return unpadded.numBytes() == 0 ? NULL_PARTITION : unpadded;
      } else if (hash == null) {
        hash = new BucketHash(row.getString(0));
      }
      return hash.bucketOf(row, i -> i + 1);
    }

    @Override
    public BoundFunction bind(StructType arguments) {
      return new KeyFunction(name, arguments);
    }

    @Override
    public DataType[] inputTypes() {
      return Types.children(input).toArray(new DataType[0]);
    }

    @Override
    public DataType resultType() {
      return name.equals(BUCKET) ? DataTypes.IntegerType : DataTypes.StringType;
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public String canonicalName() {
      return name;
    }

    @Override
    public String description() {
      return "the place of a row in a transactional table";
    }
  }
}
