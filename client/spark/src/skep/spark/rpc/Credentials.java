package skep.spark.rpc;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The files for TLS and the token, from the catalog's options or the variables that skepctl reads. */
final class Credentials {
  static final List<String> OPTIONS = Arrays.asList("tls_ca", "tls_cert", "tls_key", "token_file");
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final File authority;
  private final File certificate;
  private final File key;
  private final File token;

  Credentials(Map<String, String> options) {
    authority = file(options, "tls_ca");
    certificate = file(options, "tls_cert");
    key = file(options, "tls_key");
    token = file(options, "token_file");
    if ((certificate != null || key != null) && (certificate == null || key == null || authority == null)) {
      throw SkepException.invalid("a client certificate needs all of the settings tls_cert, tls_key and tls_ca");
    }
  }

  /** Empty if it is not set. */
  static String setting(Map<String, String> options, String name) {
    return options.getOrDefault(name, System.getenv().getOrDefault("SKEP_" + name.toUpperCase(Locale.ROOT), ""));
  }

  private static File file(Map<String, String> options, String name) {
    String path = setting(options, name);
    if (!path.isEmpty() && !new File(path).canRead()) {
      throw SkepException.invalid("the driver cannot read " + path + "; correct the setting " + name);
    }
    return path.isEmpty() ? null : new File(path);
  }

  ManagedChannel open(String endpoint) {
    if (!endpoint.matches("([\\w.-]+|\\[[\\p{XDigit}:.]+]):\\d+")) {
      throw SkepException.invalid("the endpoint '" + endpoint + "' is not HOST:PORT; give a TCP address from the "
          + "daemon's server.listen");
    }
    if (token != null && authority == null && !endpoint.matches("(localhost|127(\\.\\d+){3}|\\[::1]):\\d+")) {
      throw SkepException.invalid("refusing to send a token to " + endpoint + " without TLS; set tls_ca");
    }
    try {
      return Grpc.newChannelBuilder("dns:///" + endpoint.replace("[", "%5B").replace("]", "%5D"), forChannel())
          .maxInboundMessageSize(Integer.MAX_VALUE)
          .keepAliveTime(30, TimeUnit.SECONDS)
          .disableRetry()
          .build();
    } catch (IOException | RuntimeException e) {
      throw new SkepException("INVALID_REQUEST", "cannot use the settings for " + endpoint + "; certificates must be "
          + "PEM, and a key must be PKCS #8, as `openssl pkey -in KEY` prints it: " + e.getMessage(), e);
    }
  }

  private ChannelCredentials forChannel() throws IOException {
    if (authority == null) {
      return InsecureChannelCredentials.create();
    }
    TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder().trustManager(authority);
    return (certificate == null ? tls : tls.keyManager(certificate, key)).build();
  }

  /** Reads the token anew, so that it can be replaced under a running job. */
  Metadata headers() {
    Metadata headers = new Metadata();
    if (token != null) {
      try {
        byte[] bytes = Files.readAllBytes(token.toPath());
        headers.put(AUTHORIZATION, "Bearer " + new String(bytes, StandardCharsets.UTF_8).trim());
      } catch (IOException e) {
        throw new SkepException("INVALID_REQUEST", "cannot read the token in " + token, e);
      }
    }
    return headers;
  }
}
