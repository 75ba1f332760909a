import java.io.File;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hive.metastore.HiveMetaStoreClient;
import org.apache.hadoop.hive.metastore.api.NotificationEventRequest;
import org.apache.hadoop.hive.metastore.api.Partition;
import org.apache.hadoop.hive.metastore.api.Table;
import org.apache.hadoop.hive.metastore.conf.MetastoreConf;

/**
 * Times catalog calls of Hive's own client on a table that is partitioned by one integer, p.
 *
 * <p>Arguments: URI DATABASE TABLE STEP..., where a step is get:THREADS:SECONDS, events:NEWEST:BATCH, or one of mkdir,
 * add, filter and drop with :FIRST:END, a range of p. The last line of the output has a figure for each: calls or events
 * per second, or seconds.
 */
public final class CatalogCalls {
  private static final int BATCH = 1000;

  private final Configuration conf = MetastoreConf.newMetastoreConf();
  private final HiveMetaStoreClient client;
  private final Table table;

  private CatalogCalls(String uri, String database, String name) throws Exception {
    MetastoreConf.setVar(conf, MetastoreConf.ConfVars.THRIFT_URIS, uri);
    client = new HiveMetaStoreClient(conf);
    table = client.getTable(database, name);
  }

  private double getTables(int threads, int seconds) throws Exception {
    List<Callable<Double>> tasks = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      var own = new HiveMetaStoreClient(conf);
      tasks.add(() -> {
        try (own) {
          long count = 0;
          long start = System.nanoTime();
          for (; secondsSince(start) < seconds; count++) {
            own.getTable(table.getDbName(), table.getTableName());
          }
          return count / secondsSince(start);
        }
      });
    }
    var pool = Executors.newFixedThreadPool(threads);
    try {
      double total = 0;
      for (var rate : pool.invokeAll(tasks)) {
        total += rate.get();
      }
      return total;
    } finally {
      pool.shutdown();
    }
  }

  private String location(int p) {
    return table.getSd().getLocation() + "/p=" + p;
  }

  private void add(int first, int end) throws Exception {
    List<Partition> batch = new ArrayList<>();
    for (int p = first; p < end; p++) {
      var partition = new Partition();
      partition.setDbName(table.getDbName());
      partition.setTableName(table.getTableName());
      partition.addToValues(Integer.toString(p));
      partition.setSd(table.getSd().deepCopy());
      partition.getSd().setLocation(location(p));
      partition.putToParameters("numRows", Integer.toString(p));
      batch.add(partition);
      if (batch.size() == BATCH || p == end - 1) {
        client.add_partitions(batch, false, false);
        batch.clear();
      }
    }
  }

  private void filter(int first, int end) throws Exception {
    var filter = "p >= " + first + " and p < " + end;
    int found = client.listPartitionsByFilter(table.getDbName(), table.getTableName(), filter, (short) -1).size();
    if (found != end - first) {
      throw new IllegalStateException(found + " partitions match " + filter);
    }
  }

  private int readEvents(int newest, int batch) throws Exception {
    long last = client.getCurrentNotificationEventId().getEventId();
    var request = new NotificationEventRequest(Math.max(0, last - newest));
    request.setMaxEvents(batch);
    int count = 0;
    while (request.getLastEvent() < last) {
      var events = client.getNextNotification(request, true, null).getEvents();
      request.setLastEvent(events.get(events.size() - 1).getEventId());
      count += events.size();
    }
    return count;
  }

  private double run(String step, int first, int second) throws Exception {
    long start = System.nanoTime();
    switch (step) {
      case "get" -> {
        return getTables(first, second);
      }
      case "add" -> add(first, second);
      case "filter" -> filter(first, second);
      case "events" -> {
        return readEvents(first, second) / secondsSince(start);
      }
      case "mkdir" -> {
        for (int p = first; p < second; p++) {
          new File(URI.create(location(p))).mkdirs();
        }
      }
      case "drop" -> {
        for (int p = first; p < second; p++) {
          client.dropPartition(table.getDbName(), table.getTableName(), List.of(Integer.toString(p)), false);
        }
      }
      default -> throw new IllegalArgumentException(step);
    }
    return secondsSince(start);
  }

  private static double secondsSince(long start) {
    return (System.nanoTime() - start) / 1e9;
  }

  public static void main(String[] args) throws Exception {
    var calls = new CatalogCalls(args[0], args[1], args[2]);
    List<String> figures = new ArrayList<>();
    for (String step : Arrays.copyOfRange(args, 3, args.length)) {
      String[] parts = step.split(":");
      figures.add(Double.toString(calls.run(parts[0], Integer.parseInt(parts[1]), Integer.parseInt(parts[2]))));
    }
    calls.client.close();
    System.out.println(String.join(" ", figures));
  }
}
