package skep.spark;

import java.util.Collections;
import java.util.Map;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.catalog.SupportsPartitionManagement;

/** Serves SHOW PARTITIONS. Spark has one interface for that and for the statements that change partitions. */
interface ListedPartitions extends SupportsPartitionManagement {
  @Override
  default Map<String, String> loadPartitionMetadata(InternalRow partition) {
    return Collections.emptyMap();
  }

  @Override
  default void createPartition(InternalRow partition, Map<String, String> properties) {
    throw ServerCatalog.useSkepctl("add a partition to " + name());
  }

  @Override
  default boolean dropPartition(InternalRow partition) {
    throw ServerCatalog.useSkepctl("drop a partition of " + name());
  }

  @Override
  default boolean truncatePartition(InternalRow partition) {
    throw ServerCatalog.useSkepctl("truncate a partition of " + name());
  }

  @Override
  default void replacePartitionMetadata(InternalRow partition, Map<String, String> properties) {
    throw ServerCatalog.useSkepctl("alter a partition of " + name());
  }
}
