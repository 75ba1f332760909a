#include "tests/bench/rpc/http2_load.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include "tests/bench/rpc/measure.h"
#include "tests/bench/rpc/processes.h"

namespace skep::bench {
namespace {

constexpr size_t kMessagePrefix = 5;  // gRPC's compression flag and big-endian length

struct Http2Call {
  int64_t index = 0;
  size_t connection = 0;
  std::chrono::steady_clock::time_point start;
  std::string request;
  size_t sent = 0;
  std::string response;
  bool ok = false;
  std::string error;
};

void Require(bool condition, const char* what) {
  if (!condition) Must({grpc::StatusCode::UNAVAILABLE, "failed"}, what);
}

nghttp2_nv Header(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::string_view TextOf(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

Http2Call& CallOf(nghttp2_session* session, int32_t stream) {
  return *static_cast<Http2Call*>(nghttp2_session_get_stream_user_data(session, stream));
}

ssize_t ReadRequest(nghttp2_session*,
                    int32_t,
                    uint8_t* out,
                    size_t size,
                    uint32_t* flags,
                    nghttp2_data_source* source,
                    void*) {
  auto& call = *static_cast<Http2Call*>(source->ptr);
  const size_t copied = call.request.copy(reinterpret_cast<char*>(out), size, call.sent);
  call.sent += copied;
  if (call.sent == call.request.size()) *flags |= NGHTTP2_DATA_FLAG_EOF;
  return static_cast<ssize_t>(copied);
}

int OnHeader(nghttp2_session* session,
             const nghttp2_frame* frame,
             const uint8_t* name,
             size_t name_size,
             const uint8_t* value,
             size_t value_size,
             uint8_t,
             void*) {
  Http2Call& call = CallOf(session, frame->hd.stream_id);
  if (TextOf(name, name_size) == "grpc-status") call.ok = TextOf(value, value_size) == "0";
  if (TextOf(name, name_size) == "grpc-message") call.error = TextOf(value, value_size);
  return 0;
}

int OnData(
    nghttp2_session* session, uint8_t, int32_t stream, const uint8_t* data, size_t size, void*) {
  CallOf(session, stream).response += TextOf(data, size);
  return 0;
}

int OnClose(nghttp2_session* session, int32_t stream, uint32_t, void* finished) {
  static_cast<std::vector<Http2Call*>*>(finished)->push_back(&CallOf(session, stream));
  return 0;
}

}  // namespace

class Http2Load::Connection {
 public:
  Connection(const std::string& path, int number)
      : socket_(ConnectToSocket(path)), client_id_(fmt::format("http2-client-{:03}", number)) {
    Require(socket_.is_open(), "connect");
    nghttp2_session_callbacks* callbacks = nullptr;
    Require(nghttp2_session_callbacks_new(&callbacks) == 0, "create HTTP/2 callbacks");
    nghttp2_session_callbacks_set_on_header_callback(callbacks, OnHeader);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, OnData);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, OnClose);
    Require(nghttp2_session_client_new(&session_, callbacks, &finished_) == 0, "start HTTP/2");
    nghttp2_session_callbacks_del(callbacks);
    Require(nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0) == 0, "send settings");
    Flush();
  }
  ~Connection() { nghttp2_session_del(session_); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void Submit(const Request& request, Http2Call* call) {
    const uint32_t size = htonl(static_cast<uint32_t>(request.bytes.size()));
    call->request.assign(kMessagePrefix, '\0');
    std::memcpy(&call->request[1], &size, sizeof(size));
    call->request += request.bytes;
    const std::array headers = {Header(":method", "POST"),
                                Header(":scheme", "http"),
                                Header(":path", request.method),
                                Header(":authority", "localhost"),
                                Header("te", "trailers"),
                                Header("content-type", "application/grpc"),
                                Header("skep-client-id", client_id_)};
    const nghttp2_data_provider body{{.ptr = call}, ReadRequest};
    Require(
        nghttp2_submit_request(session_, nullptr, headers.data(), headers.size(), &body, call) > 0,
        "submit a request");
  }

  // Sends as much as the socket takes, and returns what to wait for next.
  pollfd Flush() {
    const uint8_t* data = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &data)) != 0;) {
      Require(size > 0, "encode a request");
      unsent_ += TextOf(data, static_cast<size_t>(size));
    }
    if (!unsent_.empty()) {
      const ssize_t sent =
          ::send(socket_.get(), unsent_.data(), unsent_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
      Require(sent >= 0 || errno == EAGAIN, "send");
      if (sent > 0) unsent_.erase(0, static_cast<size_t>(sent));
    }
    return {socket_.get(), static_cast<int16_t>(unsent_.empty() ? POLLIN : POLLIN | POLLOUT), 0};
  }

  // Reads once, and returns the calls that this finished.
  std::vector<Http2Call*> Receive() {
    std::array<uint8_t, 65536> buffer;
    const ssize_t size = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
    Require(size > 0, "receive");
    Require(nghttp2_session_mem_recv(session_, buffer.data(), static_cast<size_t>(size)) == size,
            "decode a response");
    return std::exchange(finished_, {});
  }

 private:
  fs::UniqueFd socket_;
  std::string client_id_;
  nghttp2_session* session_ = nullptr;
  std::string unsent_;
  std::vector<Http2Call*> finished_;
};

Http2Load::Http2Load(const std::string& endpoint, int connections) {
  const std::string path = endpoint.substr(endpoint.find(':') + 1);
  for (int i = 0; i < connections; ++i)
    connections_.push_back(std::make_unique<Connection>(path, i));
}

Http2Load::~Http2Load() = default;

LoadResult Http2Load::Run(const Workload& workload, int64_t calls, int in_flight) {
  using std::chrono::steady_clock;
  LoadResult result;
  int64_t next = 0;
  const auto start = [&](Http2Call* call, size_t connection) {
    *call = {.index = next++, .connection = connection, .start = steady_clock::now()};
    connections_[connection]->Submit(workload.request(call->index), call);
  };
  const auto finish = [&](Http2Call* call) {
    result.latency.Add((steady_clock::now() - call->start).count());
    ++result.calls;
    if (!call->ok) {
      if (result.errors++ == 0) result.first_error = call->error;
    } else if (workload.answer) {
      workload.answer(call->index, call->response.substr(kMessagePrefix));
    }
    if (next < calls) start(call, call->connection);
  };

  const steady_clock::time_point begin = steady_clock::now();
  std::vector<Http2Call> callers(static_cast<size_t>(std::min<int64_t>(in_flight, calls)));
  for (size_t i = 0; i < callers.size(); ++i) start(&callers[i], i % connections_.size());
  std::vector<pollfd> sockets(connections_.size());
  while (result.calls < calls) {
    for (size_t i = 0; i < sockets.size(); ++i) sockets[i] = connections_[i]->Flush();
    Require(::poll(sockets.data(), sockets.size(), 30'000) > 0, "wait for a response");
    for (size_t i = 0; i < sockets.size(); ++i) {
      if ((sockets[i].revents & ~POLLOUT) == 0) continue;
      std::ranges::for_each(connections_[i]->Receive(), finish);
    }
  }
  result.seconds = std::chrono::duration<double>(steady_clock::now() - begin).count();
  return result;
}

}  // namespace skep::bench
