import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.singletonMap;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.commons.lang.exception.ExceptionUtils;
import org.apache.hadoop.hive.cli.CliSessionState;
import org.apache.hadoop.hive.conf.HiveConf;
import org.apache.hadoop.hive.metastore.HiveMetaStore;
import org.apache.hadoop.hive.metastore.IHMSHandler;
import org.apache.hadoop.hive.metastore.MetaStoreThread;
import org.apache.hadoop.hive.metastore.TUGIBasedProcessor;
import org.apache.hadoop.hive.metastore.txn.TxnDbUtil;
import org.apache.hadoop.hive.ql.Driver;
import org.apache.hadoop.hive.ql.metadata.Hive;
import org.apache.hadoop.hive.ql.processors.CommandProcessorResponse;
import org.apache.hadoop.hive.ql.session.SessionState;
import org.apache.hadoop.hive.ql.txn.compactor.Cleaner;
import org.apache.hadoop.hive.ql.txn.compactor.Worker;
import org.apache.hadoop.hive.thrift.TUGIContainingTransport;
import org.apache.hive.hcatalog.streaming.DelimitedInputWriter;
import org.apache.hive.hcatalog.streaming.HiveEndPoint;
import org.apache.hive.hcatalog.streaming.StreamingConnection;
import org.apache.hive.hcatalog.streaming.TransactionBatch;
import org.apache.thrift.server.TThreadPoolServer;
import org.apache.thrift.transport.TServerSocket;

/**
 * Runs Hive 1 or 2 with its metastore. Each connection to the first loopback port is a session, and the second is the
 * metastore's.
 *
 * <p>A request is a line of JSON. The reply is a line with {"rows": [LINE...]} or {"error": TEXT}.
 *
 * <pre>
 * STATEMENT                                            a row is a line of values with tabs between them
 * ["set", NAME, VALUE]
 * ["work"], ["clean"]                                  one round of the compactor's worker or cleaner
 * ["batch", DB, TABLE, [VALUE...], [COLUMN...], SIZE]  opens a stream's batch in that partition
 * ["begin"], ["write", ROW], ["commit"], ["abort"], ["close"]
 * </pre>
 *
 * <p>Arguments: PORT METASTORE_PORT
 */
public final class OldHive {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final HiveConf conf = new HiveConf(SessionState.class);
  private final Driver driver;
  private StreamingConnection stream;
  private TransactionBatch batch;

  private OldHive() {
    SessionState session = SessionState.start(new CliSessionState(conf));
    session.out = System.out;
    session.err = System.err;
    driver = new Driver(conf);
    driver.setMaxRows(Integer.MAX_VALUE);
  }

  private List<Object> run(String statement) throws Exception {
    CommandProcessorResponse response = driver.run(statement);
    if (response.getResponseCode() != 0) {
      throw new IOException(response.getErrorMessage(), response.getException());
    }
    List<Object> rows = new ArrayList<>();
    if (statement.matches("(?is)(select|show) .*")) {
      driver.getResults(rows);
    }
    return rows;
  }

  /** A thread that is told to stop does so after one round. */
  private void runOnce(MetaStoreThread duty) throws Exception {
    duty.setHiveConf(new HiveConf(conf));
    duty.init(new AtomicBoolean(true), new AtomicBoolean());
    duty.start();
    ((Thread) duty).join();
  }

  private void openBatch(JsonNode request) throws Exception {
    List<String> partition = new ArrayList<>();
    request.get(3).forEach(value -> partition.add(value.asText()));
    HiveEndPoint table = new HiveEndPoint(null, request.get(1).asText(), request.get(2).asText(), partition);
    stream = table.newConnection(true, new HiveConf(conf));
    String[] columns = JSON.treeToValue(request.get(4), String[].class);
    batch = stream.fetchTransactionBatch(request.get(5).asInt(), new DelimitedInputWriter(columns, ",", table, conf));
  }

  private void perform(JsonNode request) throws Exception {
    switch (request.get(0).asText()) {
      case "set":
        conf.set(request.get(1).asText(), request.get(2).asText());
        break;
      case "work":
        runOnce(new Worker());
        break;
      case "clean":
        runOnce(new Cleaner());
        break;
      case "batch":
        openBatch(request);
        break;
      case "begin":
        batch.beginNextTransaction();
        break;
      case "write":
        batch.write(request.get(1).asText().getBytes(UTF_8));
        break;
      case "commit":
        batch.commit();
        break;
      case "abort":
        batch.abort();
        break;
      case "close":
        batch.close();
        stream.close();
        break;
      default:
        throw new IllegalArgumentException("unknown request " + request);
    }
  }

  private Map<String, Object> answer(String line) {
    try {
      JsonNode request = JSON.readTree(line);
      if (request.isTextual()) {
        return singletonMap("rows", run(request.asText()));
      }
      perform(request);
      return singletonMap("rows", new ArrayList<>());
    } catch (Exception | LinkageError error) {
      return singletonMap("error", ExceptionUtils.getFullStackTrace(error));
    }
  }

  private static void serve(Socket client) {
    try (Socket socket = client) {
      OldHive hive = new OldHive();
      BufferedReader requests = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      PrintStream replies = new PrintStream(socket.getOutputStream(), true, "UTF-8");
      for (String request; (request = requests.readLine()) != null; ) {
        replies.println(JSON.writeValueAsString(hive.answer(request)));
      }
    } catch (IOException error) {
      error.printStackTrace();
    } finally {
      Hive.closeCurrent();
    }
  }

  /** HiveMetaStore's own main would listen on every address. */
  private static void startMetastore(int port) throws Exception {
    HiveConf conf = new HiveConf(SessionState.class);
    try {
      TxnDbUtil.class.getMethod("prepDb", HiveConf.class).invoke(null, conf);
    } catch (NoSuchMethodException inHive1) {
      TxnDbUtil.class.getMethod("prepDb").invoke(null);
    }
    IHMSHandler handler = HiveMetaStore.newRetryingHMSHandler(new HiveMetaStore.HMSHandler("old", conf, false), conf);
    TServerSocket socket = new TServerSocket(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    TThreadPoolServer server = new TThreadPoolServer(new TThreadPoolServer.Args(socket)
        .processor(new TUGIBasedProcessor<>(handler))
        .transportFactory(new TUGIContainingTransport.Factory()));
    new Thread(server::serve).start();
  }

  public static void main(String[] args) throws Exception {
    startMetastore(Integer.parseInt(args[1]));
    try (ServerSocket server = new ServerSocket(Integer.parseInt(args[0]), 0, InetAddress.getLoopbackAddress())) {
      System.out.println("listening");
      while (true) {
        Socket socket = server.accept();
        new Thread(() -> serve(socket)).start();
      }
    }
  }
}
