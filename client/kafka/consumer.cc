#include "client/kafka/consumer.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "client/ingest/input_errors.h"
#include "client/kafka/client_config.h"
#include "client/kafka/rdkafka_api.h"
#include "storage/base/status_macros.h"

namespace skep::kafka {
namespace {

constexpr int kPollMillis = 100;
// By default the queue is full at 64 MiB, or at 100,000 messages.
constexpr size_t kLeastQueuedBytes = (64 << 20) / 100'000;

// A site may change these. `group.id` is required, though no group is joined.
constexpr std::pair<const char*, const char*> kDefaultSettings[] = {
    {"client.id", "skepctl"},
    {"group.id", "skepctl"},
    {"check.crcs", "true"},
    {"fetch.wait.max.ms", "100"},
    {"isolation.level", "read_committed"}};

// By default librdkafka answers an expired offset by skipping to the end.
constexpr std::pair<const char*, const char*> kFixedSettings[] = {
    {"auto.offset.reset", "error"},
    {"enable.auto.commit", "false"},
    {"enable.auto.offset.store", "false"},
    {"enable.partition.eof", "true"},
    {"allow.auto.create.topics", "false"}};

struct DestroyPartitionList {
  void operator()(rd_kafka_topic_partition_list_t* list) const {
    rd_kafka_topic_partition_list_destroy(list);
  }
};
using PartitionList = std::unique_ptr<rd_kafka_topic_partition_list_t, DestroyPartitionList>;

PartitionList ListOf(const std::string& topic, std::span<const MessageId> places) {
  PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(places.size())));
  for (const auto& [partition, offset] : places)
    rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), partition)->offset = offset;
  return list;
}

Payload PayloadOf(const void* bytes, size_t size) {
  if (bytes == nullptr) return std::nullopt;
  return std::string_view(static_cast<const char*>(bytes), size);
}

absl::Status Configure(const ClientConfig& given, rd_kafka_conf_t* conf) {
  ClientConfig config = given;
  config.insert(std::begin(kDefaultSettings), std::end(kDefaultSettings));
  for (const auto& [name, value] : kFixedSettings) {
    if (config.try_emplace(name, value).first->second == value) continue;
    return ingest::InputError("--kafka-config",
                              fmt::format("remove {}: Skep keeps the offsets in the table", name));
  }
  std::array<char, 512> error{};
  // Known from librdkafka 2.2 on; see WakeFetchers.
  rd_kafka_conf_set(conf, "fetch.queue.backoff.ms", "10", error.data(), error.size());
  for (const auto& [name, value] : config) {
    if (IsRegistrySetting(name)) continue;
    if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), error.data(), error.size()) !=
        RD_KAFKA_CONF_OK) {
      return ingest::InputError(
          "--kafka-config", fmt::format("{}; it takes the settings of librdkafka", error.data()));
    }
  }
  return absl::OkStatus();
}

// `error` is from rd_kafka_new, which names neither a file's path nor the default mechanism.
absl::Status SettingsError(const ClientConfig& config, std::string error) {
  const auto setting = config.find(error.substr(0, error.find(' ')));
  if (setting != config.end() && setting->first.ends_with(".location")) {
    error = fmt::format("cannot load {}; check that it is a readable certificate or key ({})",
                        Printable(setting->second),
                        error);
  } else if (error.find("sasl.kerberos") != std::string::npos ||
             error.find("GSSAPI") != std::string::npos) {
    error = fmt::format("set sasl.mechanism unless the brokers use Kerberos ({})", error);
  }
  return ingest::InputError("--kafka-config", error);
}

// Older versions repeat their nonce, which Kafka 4 reports as a wrong password.
std::string ScramAdvice(const std::string& error) {
  constexpr int kFirstCorrectVersion = 0x02060100;
  if (error.find("invalid credentials with SASL mechanism SCRAM") == std::string::npos ||
      rd_kafka_version() >= kFirstCorrectVersion)
    return "";
  return fmt::format(
      ". Kafka 4 also refuses a correct password from librdkafka {}; install 2.6.1 or later",
      rd_kafka_version_str());
}

}  // namespace

absl::StatusOr<std::unique_ptr<Consumer>> Consumer::Open(const TopicOptions& options) {
  if (!rdkafka_library.Load().ok())
    return SetupError("cannot load librdkafka.so.1; install the package librdkafka1");
  std::unique_ptr<Consumer> consumer(new Consumer(options));
  SKEP_RETURN_IF_ERROR(consumer->Start());
  return consumer;
}

absl::Status Consumer::Start() {
  rd_kafka_conf_t* const conf = rd_kafka_conf_new();
  rd_kafka_conf_set_opaque(conf, this);
  rd_kafka_conf_set_error_cb(
      conf, +[](rd_kafka_t*, int code, const char* reason, void* opaque) {
        auto& self = *static_cast<Consumer*>(opaque);
        if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN || self.refused_) return;
        const std::string_view text = reason;  // the guess in it is wrong for any broker of today
        self.last_error_ = text.substr(0, text.find(": probably due to broker version"));
        self.refused_ = code == RD_KAFKA_RESP_ERR__AUTHENTICATION || code == RD_KAFKA_RESP_ERR__SSL;
      });
  if (!options_.config.contains("debug"))
    rd_kafka_conf_set_log_cb(conf, +[](const rd_kafka_t*, int, const char*, const char*) {});
  const absl::Status configured = Configure(options_.config, conf);
  std::array<char, 512> error{};
  if (configured.ok()) client_ = rd_kafka_new(RD_KAFKA_CONSUMER, conf, error.data(), error.size());
  if (client_ == nullptr) {
    rd_kafka_conf_destroy(conf);
    return configured.ok() ? SettingsError(options_.config, error.data()) : configured;
  }
  queue_ = rd_kafka_queue_get_consumer(client_);
  topic_ = rd_kafka_topic_new(client_, options_.topic.c_str(), nullptr);
  if (queue_ != nullptr && topic_ != nullptr) return absl::OkStatus();
  return ingest::InputError("--topic", "it or group.id is not a valid name");
}

Consumer::~Consumer() {
  if (client_ == nullptr) return;
  ReleaseMessages();
  if (queue_ != nullptr) rd_kafka_queue_destroy(queue_);
  if (topic_ != nullptr) rd_kafka_topic_destroy(topic_);
  rd_kafka_destroy_flags(client_, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
}

absl::Status Consumer::Failure(int code, const std::string& detail) {
  const std::string place = fmt::format(
      "topic {} at {}", Printable(options_.topic), Printable(options_.config.at(kBrokersSetting)));
  const std::string why =
      detail.empty() ? rd_kafka_err2str(static_cast<rd_kafka_resp_err_t>(code)) : detail;
  switch (code) {
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
    case RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION:
      return absl::NotFoundError("there is no " + place + "; check --topic, or create it");
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
      return absl::PermissionDeniedError(place + ": " + why + "; grant Read and Describe on it");
    // After these librdkafka would go on behind the messages that it could not read.
    case RD_KAFKA_RESP_ERR__BAD_MSG:
    case RD_KAFKA_RESP_ERR__BAD_COMPRESSION:
    case RD_KAFKA_RESP_ERR__NOT_IMPLEMENTED:
      return ingest::InputError(place, why + "; --skip-to PARTITION:OFFSET goes on behind it");
    default:
      break;
  }
  rd_kafka_poll(client_, 0);
  if (refused_) {
    return absl::UnauthenticatedError(fmt::format(
        "{}: {}; check --kafka-config{}", place, Printable(last_error_), ScramAdvice(last_error_)));
  }
  return absl::DeadlineExceededError(
      fmt::format("{}: {}", place, Printable(last_error_.empty() ? why : last_error_)));
}

absl::StatusOr<int32_t> Consumer::CountPartitions() {
  // In steps, so that a refused login is reported at once.
  constexpr std::chrono::milliseconds kStep{1000};
  rd_kafka_poll(client_, 0);
  last_error_.clear();
  const struct ::rd_kafka_metadata* metadata = nullptr;
  rd_kafka_resp_err_t code = RD_KAFKA_RESP_ERR__TIMED_OUT;
  for (auto left = options_.timeout, step = kStep; left.count() > 0 && !refused_; step *= 2) {
    const auto wait = std::min(left, step);
    left -= wait;
    code = rd_kafka_metadata(client_, 0, topic_, &metadata, static_cast<int>(wait.count()));
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) break;
    rd_kafka_poll(client_, 0);
  }
  if (metadata == nullptr) return Failure(code);
  code = metadata->topic_cnt == 1 ? metadata->topics[0].err : RD_KAFKA_RESP_ERR__PARTIAL;
  const int32_t count = metadata->topic_cnt == 1 ? metadata->topics[0].partition_cnt : 0;
  std::set<int32_t> leaders;
  one_per_leader_.clear();
  for (int32_t i = 0; i < count; ++i) {
    const auto& partition = metadata->topics[0].partitions[i];
    if (partition.leader >= 0 && leaders.insert(partition.leader).second)
      one_per_leader_.push_back({partition.id, RD_KAFKA_OFFSET_END});
  }
  rd_kafka_metadata_destroy(metadata);
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return Failure(code);
  return count;
}

std::string Consumer::ClusterId() const {
  char* const id = rd_kafka_clusterid(client_, static_cast<int>(options_.timeout.count()));
  if (id == nullptr) return "";
  std::string copy = id;
  rd_kafka_mem_free(client_, id);
  return copy;
}

absl::StatusOr<std::vector<int64_t>> Consumer::Offsets(Bound bound, int32_t partitions) {
  // In place of a time, these two constants ask for the bounds.
  const int64_t query = bound == Bound::kFirst ? RD_KAFKA_OFFSET_BEGINNING : RD_KAFKA_OFFSET_END;
  std::vector<MessageId> queries(partitions);
  for (int32_t i = 0; i < partitions; ++i) queries[i] = {i, query};
  const PartitionList list = ListOf(options_.topic, queries);
  const rd_kafka_resp_err_t code =
      rd_kafka_offsets_for_times(client_, list.get(), static_cast<int>(options_.timeout.count()));
  // A leader may not know a new partition yet, which is no reason to give up.
  const auto unavailable = [this](rd_kafka_resp_err_t why) {
    const bool denied = why == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED;
    return Failure(denied ? why : RD_KAFKA_RESP_ERR__PARTIAL,
                   fmt::format("cannot list the offsets: {}", rd_kafka_err2str(why)));
  };
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return unavailable(code);
  std::vector<int64_t> offsets(partitions);
  for (const auto& answer : std::span(list->elems, list->cnt)) {
    if (answer.err != RD_KAFKA_RESP_ERR_NO_ERROR) return unavailable(answer.err);
    if (answer.offset < 0) return unavailable(RD_KAFKA_RESP_ERR_OFFSET_NOT_AVAILABLE);
    offsets[answer.partition] = answer.offset;
  }
  return offsets;
}

int64_t Consumer::KnownEnd(int32_t partition) const {
  int64_t first = -1, end = -1;
  rd_kafka_get_watermark_offsets(client_, options_.topic.c_str(), partition, &first, &end);
  return end;
}

absl::Status Consumer::Assign(std::span<const MessageId> starts) {
  rd_kafka_error_t* const error =
      rd_kafka_incremental_assign(client_, ListOf(options_.topic, starts).get());
  if (error == nullptr) return absl::OkStatus();
  absl::Status status = Failure(RD_KAFKA_RESP_ERR__FAIL, rd_kafka_error_string(error));
  rd_kafka_error_destroy(error);
  return status;
}

void Consumer::ReleaseMessages() {
  for (rd_kafka_message_t* message : held_) rd_kafka_message_destroy(message);
  held_.clear();
  polled_.messages.clear();
  polled_.ends.clear();
}

// A fetching thread of librdkafka 2.0 that finds the queue full sleeps for a second, in which the
// queue runs dry many times over. Any request wakes it; the answer is not awaited.
void Consumer::WakeFetchers() {
  constexpr size_t kQuarterOfQueue = 16 << 20;
  if (bytes_since_wake_ < kQuarterOfQueue) return;
  bytes_since_wake_ = 0;
  rd_kafka_offsets_for_times(client_, ListOf(options_.topic, one_per_leader_).get(), 1);
}

const Consumer::Polled& Consumer::Poll(size_t most) {
  ReleaseMessages();
  if (!polled_.error.ok()) return polled_;
  WakeFetchers();
  // A call that may wait does so until it has `most`.
  held_.resize(most);
  ssize_t count = rd_kafka_consume_batch_queue(queue_, 0, held_.data(), most);
  if (count == 0) count = rd_kafka_consume_batch_queue(queue_, kPollMillis, held_.data(), 1);
  held_.resize(std::max<ssize_t>(count, 0));
  for (const rd_kafka_message_t* message : held_) {
    const MessageId id{message->partition, message->offset};
    if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      bytes_since_wake_ += std::max(message->len, kLeastQueuedBytes);
      const int64_t time = rd_kafka_message_timestamp(message, nullptr);
      polled_.messages.push_back({.id = id,
                                  .time = time >= 0 ? std::optional(time) : std::nullopt,
                                  .key = PayloadOf(message->key, message->key_len),
                                  .value = PayloadOf(message->payload, message->len)});
    } else if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      polled_.ends.push_back(id);
    } else if (message->err != RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED) {
      polled_.error =
          Failure(message->err,
                  fmt::format("partition {}: {}", id.partition, rd_kafka_message_errstr(message)));
      break;
    }
  }
  return polled_;
}

}  // namespace skep::kafka
