package skep.spark.rpc;

import com.google.protobuf.Any;
import com.google.protobuf.Descriptors;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import google.rpc.ErrorDetails.ErrorInfo;
import google.rpc.StatusOuterClass;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.v1.AdminServiceOuterClass;
import skep.v1.CompactionServiceOuterClass;
import skep.v1.EngineServiceOuterClass;
import skep.v1.LockServiceOuterClass;
import skep.v1.TableServiceOuterClass;
import skep.v1.TransactionServiceOuterClass;

/**
 * One attempt of a unary call. The type of the request selects the method. An older daemon refuses the header with the
 * release, or lacks the method's second path; see proto/wire/release.h.
 */
final class Rpc {
  static final String RELEASE = "0.8.0";

  private static final Metadata.Key<String> RELEASE_KEY =
      Metadata.Key.of("skep-release", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<byte[]> USER_KEY = Metadata.Key.of("skep-user-bin", Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);
  private static final Map<Descriptors.Descriptor, String> METHODS = Stream.of(
          AdminServiceOuterClass.getDescriptor(),
          CompactionServiceOuterClass.getDescriptor(),
          EngineServiceOuterClass.getDescriptor(),
          LockServiceOuterClass.getDescriptor(),
          TableServiceOuterClass.getDescriptor(),
          TransactionServiceOuterClass.getDescriptor())
      .flatMap(file -> file.getServices().get(0).getMethods().stream())
      .collect(Collectors.toMap(one -> one.getInputType(), one -> one.getService().getFullName() + "/" + one.getName()));

  private Rpc() {}

  static <R> R send(Channel channel, Metadata headers, CallOptions options, Message request, Parser<R> reply) {
    MethodDescriptor<Message, R> method = MethodDescriptor.<Message, R>newBuilder(
            marshaller(request.getParserForType()), marshaller(reply))
        .setType(MethodDescriptor.MethodType.UNARY)
        .setFullMethodName(METHODS.get(request.getDescriptorForType()) + ".checked")
        .build();
    headers.put(RELEASE_KEY, RELEASE);
    headers.put(USER_KEY, System.getProperty("user.name").getBytes(StandardCharsets.UTF_8));
    Channel withHeaders = ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    return ClientCalls.blockingUnaryCall(withHeaders, method, options, request);
  }

  /** Has no reason unless the server has answered. */
  static ErrorInfo infoOf(StatusRuntimeException error) {
    byte[] details = error.getTrailers() == null ? null : error.getTrailers().get(DETAILS);
    try {
      for (Any detail : StatusOuterClass.Status.parseFrom(details == null ? new byte[0] : details).getDetailsList()) {
        if (detail.is(ErrorInfo.class)) {
          return ErrorInfo.parseFrom(detail.getValue());
        }
      }
    } catch (InvalidProtocolBufferException e) {
      error.addSuppressed(e);
    }
    return ErrorInfo.getDefaultInstance();
  }

  private static <T> MethodDescriptor.Marshaller<T> marshaller(Parser<? extends T> parser) {
    return new MethodDescriptor.Marshaller<T>() {
      @Override
      public InputStream stream(T message) {
        return new ByteArrayInputStream(((Message) message).toByteArray());
      }

      @Override
      public T parse(InputStream bytes) {
        try {
          return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
          throw Status.INTERNAL.withCause(e).asRuntimeException();
        }
      }
    };
  }
}
