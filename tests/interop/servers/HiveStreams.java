import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.hive.conf.HiveConf;
import org.apache.hive.streaming.HiveStreamingConnection;
import org.apache.hive.streaming.StreamingConnection;
import org.apache.hive.streaming.StreamingException;
import org.apache.hive.streaming.StrictDelimitedInputWriter;

/**
 * Drives Hive's streaming client. Each connection to the loopback port is a stream.
 *
 * <p>A request is a line with a JSON array: ["connect", DATABASE, TABLE, BATCH_SIZE, [PARTITION_VALUE...]], ["begin"],
 * ["write", RECORD], ["commit"], ["abort"] or ["close"]. A record is values separated by commas. If "connect" names no
 * partition of a partitioned table, each record ends with its partition's values. The reply is a line with {} or
 * {"error": TEXT}.
 *
 * <p>Arguments: PORT METASTORE_URI
 */
public final class HiveStreams {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final String metastore;
  private StreamingConnection stream;

  private HiveStreams(String metastore) {
    this.metastore = metastore;
  }

  private void connect(JsonNode request) throws StreamingException {
    var conf = new HiveConf();
    conf.setVar(HiveConf.ConfVars.METASTOREURIS, metastore);
    // The default local file system holds flushed bytes back for its checksums, which hides committed rows.
    conf.set("fs.file.impl", RawLocalFileSystem.class.getName());
    conf.setBoolean("fs.file.impl.disable.cache", true);
    List<String> partition = new ArrayList<>();
    request.get(4).forEach(value -> partition.add(value.asText()));
    stream = HiveStreamingConnection.newBuilder().withHiveConf(conf)
        .withDatabase(request.get(1).asText()).withTable(request.get(2).asText())
        .withTransactionBatchSize(request.get(3).asInt())
        .withStaticPartitionValues(partition.isEmpty() ? null : partition)
        .withRecordWriter(StrictDelimitedInputWriter.newBuilder().withFieldDelimiter(',').build()).connect();
  }

  private Map<String, String> answer(JsonNode request) {
    try {
      switch (request.get(0).asText()) {
        case "connect" -> connect(request);
        case "begin" -> stream.beginTransaction();
        case "write" -> stream.write(request.get(1).asText().getBytes(UTF_8));
        case "commit" -> stream.commitTransaction();
        case "abort" -> stream.abortTransaction();
        case "close" -> stream.close();
        default -> throw new IllegalArgumentException("unknown command " + request);
      }
      return Map.of();
    } catch (Exception | LinkageError error) {
      return Map.of("error", error + "\n" + ExceptionUtils.getStackTrace(ExceptionUtils.getRootCause(error)));
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      var requests = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      var replies = new PrintStream(socket.getOutputStream(), true, UTF_8);
      for (String request; (request = requests.readLine()) != null; ) {
        replies.println(JSON.writeValueAsString(answer(JSON.readTree(request))));
      }
    } catch (IOException error) {
      error.printStackTrace();
    }
  }

  public static void main(String[] args) throws IOException {
    try (var server = new ServerSocket(Integer.parseInt(args[0]), 0, InetAddress.getLoopbackAddress())) {
      System.out.println("listening");
      while (true) {
        Socket socket = server.accept();
        new Thread(() -> new HiveStreams(args[1]).serve(socket)).start();
      }
    }
  }
}
