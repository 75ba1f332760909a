package skep.spark.rpc;

/** An error with one of the reasons in docs/errors.md. */
public final class SkepException extends RuntimeException {
  private final String reason;

  public SkepException(String reason, String message) {
    this(reason, message, null);
  }

  public SkepException(String reason, String message, Throwable cause) {
    super(reason + ": " + message, cause);
    this.reason = reason;
  }

  public static SkepException invalid(String message) {
    return new SkepException("INVALID_REQUEST", message);
  }

  public static SkepException notSupported(String message) {
    return new SkepException("NOT_SUPPORTED", message);
  }

  public static SkepException outOfRange(String message) {
    return new SkepException("VALUE_OUT_OF_RANGE", message);
  }

  public boolean is(String other) {
    return reason.equals(other);
  }
}
