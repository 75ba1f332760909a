package skep.spark.scan;

import com.google.common.collect.ObjectArrays;
import com.google.common.primitives.Longs;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.apache.spark.unsafe.types.UTF8String;
import skep.spark.rpc.Connection;
import skep.spark.rpc.SkepException;
import skep.spark.rpc.Transaction;
import skep.spark.table.Definition;
import skep.spark.table.Times;
import skep.v1.EngineServiceOuterClass.PlanScanRequest;
import skep.v1.History.HistoryPoint;
import skep.v1.History.Version;

/** DATABASE.TABLE.changes: the rows that versions have inserted and deleted. */
public final class ChangesTable implements SupportsRead {
  static final String STARTING_VERSION = "startingVersion";
  static final String ENDING_VERSION = "endingVersion";
  /** As startingVersion, it stands for the next one. */
  static final String LATEST = "latest";
  private static final StructType COLUMNS = new StructType()
      .add("_change_type", DataTypes.StringType)
      .add("_version", DataTypes.LongType)
      .add("_committed_at", DataTypes.TimestampType);

  private final Connection connection;
  private final Definition table;

  public ChangesTable(Connection connection, Definition table) {
    this.connection = connection;
    this.table = table;
    if (hasOwnColumns(table)) {
      throw SkepException.notSupported(table + " has one of the columns " + String.join(", ", COLUMNS.fieldNames())
          + " itself; rename it, or compare two versions with EXCEPT ALL");
    }
  }

  private static boolean hasOwnColumns(Definition table) {
    return !Collections.disjoint(Arrays.asList(table.schema().fieldNames()), Arrays.asList(COLUMNS.fieldNames()));
  }

  static void addValues(Definition table, Version version, boolean deleted, Map<String, Object> row) {
    if (!hasOwnColumns(table)) {
      String[] names = COLUMNS.fieldNames();
      row.put(names[0], UTF8String.fromString(deleted ? "delete" : "insert"));
      row.put(names[1], version.getNumber());
      row.put(names[2], version.hasCommitTime() ? (Long) Times.micros(version.getCommitTime()) : null);
    }
  }

  public static long parseVersion(String name, String text, int lowest) {
    Long number = Longs.tryParse(text);
    if (number == null || number < lowest) {
      throw SkepException.invalid(name + " is '" + text + "', but must be a number from " + lowest + " on");
    }
    return number;
  }

  @Override
  public String name() {
    return table + ".changes";
  }

  @Override
  public StructType schema() {
    return new StructType(ObjectArrays.concat(table.schema().fields(), COLUMNS.fields(), StructField.class));
  }

  @Override
  public Set<TableCapability> capabilities() {
    return EnumSet.of(TableCapability.BATCH_READ, TableCapability.MICRO_BATCH_READ);
  }

  @Override
  public ScanBuilder newScanBuilder(CaseInsensitiveStringMap options) {
    SkepScanBuilder.checkOptions(options, name(), "readChangeFeed");
    NavigableMap<Long, Version> retained;
    try (Transaction txn = Transaction.forReading(connection)) {
      retained = txn.versions(table.name(), 0);
    }
    String first = options.getOrDefault(STARTING_VERSION, "1");
    String last = options.getOrDefault(ENDING_VERSION, retained.lastKey().toString());
    return new SkepScanBuilder(connection, table, schema(), options, PlanScanRequest.newBuilder()
        .setChangesAfter(first.equalsIgnoreCase(LATEST) ? retained.lastKey() : parseVersion(STARTING_VERSION, first, 0) - 1)
        .setAsOf(HistoryPoint.newBuilder().setVersion(parseVersion(ENDING_VERSION, last, 0)))
        .build());
  }
}
