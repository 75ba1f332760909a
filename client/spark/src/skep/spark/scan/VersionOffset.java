package skep.spark.scan;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import org.apache.spark.sql.connector.read.streaming.Offset;
import skep.spark.rpc.SkepException;

/** The last version that a stream has read. Checkpoints store it as JSON. */
final class VersionOffset extends Offset {
  /** Before the first batch, which then has all rows of the table. */
  static final long NOTHING = -1;

  final long tableId;
  final long version;
  /** Tells the version from one that got its number after a restore. 0 if it is not known. */
  final long committedAt;

  VersionOffset(long tableId, long version, long committedAt) {
    this.tableId = tableId;
    this.version = version;
    this.committedAt = committedAt;
  }

  static VersionOffset parse(String json) {
    try {
      JsonNode node = new ObjectMapper().readTree(json);
      return new VersionOffset(
          node.required("tableId").asLong(), node.required("version").asLong(), node.required("committedAt").asLong());
    } catch (IOException | IllegalArgumentException e) {
      throw SkepException.invalid("the checkpoint has the offset " + json + " of another source; use a new one");
    }
  }

  @Override
  public String json() {
    return "{\"tableId\":" + tableId + ",\"version\":" + version + ",\"committedAt\":" + committedAt + "}";
  }
}
