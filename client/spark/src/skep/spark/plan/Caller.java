package skep.spark.plan;

import java.util.Arrays;
import java.util.ServiceLoader;

/** DataFrameWriter decides some things before there is a plan, so only the stack shows that it is at work. */
public final class Caller {
  private Caller() {}

  /** Whether a method of DataFrameWriter or DataFrameWriterV2 whose name begins so is running on this thread. */
  public static boolean isWriter(String method) {
    return Arrays.stream(new Throwable().getStackTrace()).anyMatch(frame -> frame.getMethodName().startsWith(method)
        && (frame.getClassName().endsWith(".DataFrameWriter") || frame.getClassName().endsWith(".DataFrameWriterV2")));
  }

  public static boolean isServiceLoader() {
    return Arrays.stream(new Throwable().getStackTrace())
        .anyMatch(frame -> frame.getClassName().startsWith(ServiceLoader.class.getName()));
  }
}
