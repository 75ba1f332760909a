import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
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
import org.apache.hadoop.hive.conf.HiveConf;
import org.apache.hadoop.hive.metastore.api.FieldSchema;
import org.apache.hadoop.hive.ql.Driver;
import org.apache.hadoop.hive.ql.QueryState;
import org.apache.hadoop.hive.ql.metadata.Hive;
import org.apache.hadoop.hive.ql.session.SessionState;
import org.apache.hadoop.hive.serde2.SerDeUtils;
import org.apache.hadoop.hive.serde2.thrift.ThriftFormatter;

/**
 * Runs statements with Hive's Driver. Each connection to the loopback port is a session.
 *
 * <p>A request is a line with a JSON string: a statement. The reply is a line with {"rows": [[VALUE...]...]} or
 * {"error": TEXT}.
 *
 * <p>Arguments: PORT
 */
public final class HiveSessions {
  // Hive does not quote a map's numeric keys, nor NaN.
  private static final ObjectMapper JSON = new ObjectMapper()
      .enable(JsonParser.Feature.ALLOW_UNQUOTED_FIELD_NAMES, JsonParser.Feature.ALLOW_NON_NUMERIC_NUMBERS);

  private HiveSessions() {}

  private static Object toJson(Object value, FieldSchema column) throws IOException {
    if (value == null || value instanceof Number || value instanceof Boolean) {
      return value;
    }
    String text = value instanceof byte[] bytes ? new String(bytes, UTF_8) : value.toString();
    return column.getType().contains("<") ? JSON.readTree(text) : text;
  }

  private static SessionState session() {
    if (SessionState.get() == null) {
      var conf = new HiveConf(SessionState.class);
      conf.set(SerDeUtils.LIST_SINK_OUTPUT_FORMATTER, ThriftFormatter.class.getName()); // values, not lines of text
      SessionState.start(conf);
    }
    return SessionState.get();
  }

  private static List<List<Object>> run(String statement) throws Exception {
    HiveConf conf = session().getConf();
    List<List<Object>> rows = new ArrayList<>();
    if (statement.matches("SET [\\w.]+=.*")) { // the Driver leaves this to its callers
      String[] setting = statement.substring("SET ".length()).split("=", 2);
      conf.set(setting[0], setting[1]);
      return rows;
    }
    var driver = new Driver(new QueryState.Builder().withHiveConf(conf).withGenerateNewQueryId(true).build());
    try {
      driver.run(statement);
      List<FieldSchema> columns = driver.getSchema().getFieldSchemas(); // none if the result is a report, as of MSCK
      List<Object> fetched = new ArrayList<>();
      while (driver.getResults(fetched) && !fetched.isEmpty()) {
        for (Object values : fetched) {
          List<Object> row = new ArrayList<>();
          for (Object value : values instanceof Object[] array ? array : new Object[] {values}) {
            row.add(columns == null ? value : toJson(value, columns.get(row.size())));
          }
          rows.add(row);
        }
        fetched.clear();
      }
      return rows;
    } finally {
      driver.close();
      driver.destroy();
    }
  }

  private static Map<String, Object> answer(String request) {
    try {
      return Map.of("rows", run(JSON.readValue(request, String.class)));
    } catch (Exception | LinkageError error) {
      return Map.of("error", error + "\n" + ExceptionUtils.getStackTrace(ExceptionUtils.getRootCause(error)));
    }
  }

  private static void serve(Socket socket) {
    try (socket) {
      var requests = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      var replies = new PrintStream(socket.getOutputStream(), true, UTF_8);
      for (String request; (request = requests.readLine()) != null; ) {
        replies.println(JSON.writeValueAsString(answer(request)));
      }
      if (SessionState.get() != null) {
        SessionState.get().close();
      }
    } catch (IOException error) {
      error.printStackTrace();
    } finally {
      Hive.closeCurrent();
    }
  }

  public static void main(String[] args) throws IOException {
    try (var server = new ServerSocket(Integer.parseInt(args[0]), 0, InetAddress.getLoopbackAddress())) {
      System.out.println("listening");
      while (true) {
        Socket socket = server.accept();
        new Thread(() -> serve(socket)).start();
      }
    }
  }
}
