package skep.spark;

import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.catalog.SupportsAtomicPartitionManagement;
import skep.spark.rpc.SkepException;
import skep.spark.write.PartitionChanges;

/** ADD PARTITION, DROP PARTITION and TRUNCATE of a partition. */
interface ManagedPartitions extends SupportsAtomicPartitionManagement {
  PartitionChanges changesOf(InternalRow... partitions);

  @Override
  default Map<String, String> loadPartitionMetadata(InternalRow partition) {
    return Collections.emptyMap();
  }

  @Override
  default void createPartitions(InternalRow[] partitions, Map<String, String>[] properties) {
    if (!Arrays.stream(properties).allMatch(Map::isEmpty)) {
      throw SkepException.notSupported("the partitions of " + name() + " lie in its directory; leave out LOCATION, and add "
          + "existing files with `skepctl load`");
    }
    changesOf(partitions).add();
  }

  @Override
  default boolean dropPartitions(InternalRow[] partitions) {
    changesOf(partitions).drop();
    return true;
  }

  @Override
  default boolean truncatePartition(InternalRow partition) {
    return truncatePartitions(new InternalRow[] {partition});
  }

  @Override
  default boolean truncatePartitions(InternalRow[] partitions) {
    changesOf(partitions).truncate();
    return true;
  }

  @Override
  default boolean renamePartition(InternalRow from, InternalRow to) {
    throw ServerCatalog.useSkepctl("rename a partition of " + name());
  }

  @Override
  default void replacePartitionMetadata(InternalRow partition, Map<String, String> properties) {
    throw ServerCatalog.useSkepctl("alter a partition of " + name());
  }
}
