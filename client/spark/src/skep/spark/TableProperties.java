package skep.spark;

import com.google.common.collect.ImmutableMap;
import java.util.Collections;
import java.util.Map;
import skep.spark.rpc.SkepException;
import skep.spark.table.Options;

/** The catalog stores any property. This refuses those from which a user of Spark would expect an effect. */
final class TableProperties {
  /** By a pattern of their names. The first that matches counts. */
  private static final Map<String, String> ADVICE = ImmutableMap.<String, String>builder()
      .put("delta\\.(log|deletedFile)RetentionDuration|history\\.expire\\..*", "use skep.history.retention")
      .put("delta\\.enableChangeDataFeed", "remove it, since every table has DATABASE.TABLE.changes")
      .put("write\\.format\\.default", "use the property format")
      .put("write\\.(orc|parquet)\\.compression-codec", "use orc.compress or parquet.compression")
      .put("write\\.spark\\.accept-any-schema", "remove it, since the option mergeSchema is enough")
      .put("hive\\.(serde|stored-as|(in|out)put-format)", "say USING acid, and set the property format")
      .put("collation", "remove it, since strings are compared by their bytes")
      .put("delta\\..*|write\\.(delete|update|merge|metadata|distribution-mode|target-file|wap|data|object-storage).*"
          + "|read\\.split\\..*|commit\\.(retry|manifest).*|gc\\.enabled|format-version|table_type",
          "remove it, since it belongs to Delta or Iceberg")
      .build();

  private TableProperties() {}

  static void check(String table, String name, String value) {
    if (name.equals("collation") && value.equalsIgnoreCase("UTF8_BINARY")) {
      return;
    }
    ADVICE.forEach((pattern, advice) -> {
      if (name.matches(pattern)) {
        throw SkepException.notSupported("the property " + name + " would have no effect on " + table + "; " + advice);
      }
    });
  }

  /** OPTIONS are stored as properties. Those of Hive have a dot or an underscore, unlike those of Spark's files. */
  static void checkOption(String table, String name) {
    if (!name.matches(".*[._].*")) {
      Options.check(Collections.singletonMap(name, ""), "creating " + table,
          "format", "path", "comment", "transactional", "separatorChar", "quoteChar", "escapeChar");
    }
  }
}
