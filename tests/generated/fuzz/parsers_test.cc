// A short run of the entries in parser_entries.h: each corpus, and inputs near it.

#include <algorithm>
#include <cctype>
#include <csignal>
#include <cstdio>
#include <random>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/base/text.h"
#include "tests/generated/fuzz/corpus.h"
#include "tests/generated/fuzz/parser_entries.h"
#include "tests/support/testing/seeds.h"

namespace skep::fuzz {
namespace {

struct FuzzedParser {
  const char* corpus;
  int (*entry)(const uint8_t*, size_t);
  int rounds;  // with all seeds
};

// Runs of letters and digits, and single other bytes.
std::vector<std::string> SplitWords(std::string_view text) {
  const auto in_word = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  std::vector<std::string> words;
  for (size_t i = 0; i < text.size(); ++i) {
    if (i == 0 || !in_word(text[i]) || !in_word(text[i - 1])) words.emplace_back();
    words.back() += text[i];
  }
  return words;
}

// Changing whole words gets further into a grammar than changing bytes.
std::string NextWords(const std::vector<std::string>& corpus, std::mt19937_64& random) {
  std::vector<std::string> words = SplitWords(corpus[random() % corpus.size()]);
  for (uint64_t changes = 1 + random() % 2; changes > 0 && !words.empty(); --changes) {
    const std::vector<std::string> other = SplitWords(corpus[random() % corpus.size()]);
    const size_t at = random() % words.size();
    const size_t from = random() % (other.size() + 1);
    const size_t count = random() % 2 == 0 ? 1 : random() % 12;
    const std::string piece =
        JoinText(std::span(other).subspan(from, std::min(count, other.size() - from)), "");
    words[at] = random() % 4 == 0 ? piece + words[at] : piece;
  }
  return JoinText(words, "");
}

std::string* current_input = nullptr;

void PrintCurrentInput(int /*signal*/) {
  std::fprintf(stderr, "the input, in hex: %s\n", BytesToHex(*current_input).c_str());
}

class ParserFuzz : public ::testing::TestWithParam<FuzzedParser> {};

TEST_P(ParserFuzz, RefusesOrReadsEveryInput) {
  const std::vector<std::string> corpus = CorpusOf(GetParam().corpus);
  ASSERT_GE(corpus.size(), 3U);
  std::string input;
  current_input = &input;
  const auto previous = std::signal(SIGABRT, PrintCurrentInput);
  std::mt19937_64 random(GTEST_FLAG_GET(random_seed));
  const size_t rounds = corpus.size() + testing::SeedCount(GetParam().rounds);
  for (size_t round = 0; round < rounds; ++round) {
    input = round < corpus.size() ? corpus[round]
            : round % 2 == 0      ? NextInput(corpus, random)
                                  : NextWords(corpus, random);
    // A buffer of the exact size, so that AddressSanitizer sees a read past its end.
    const std::vector<uint8_t> bytes(input.begin(), input.end());
    GetParam().entry(bytes.data(), bytes.size());
  }
  std::signal(SIGABRT, previous);
}

INSTANTIATE_TEST_SUITE_P(All,
                         ParserFuzz,
                         ::testing::Values(FuzzedParser{"sql", FuzzSql, 20'000},
                                           FuzzedParser{"ddl", FuzzDdl, 50'000},
                                           FuzzedParser{"csv", FuzzCsv, 20'000},
                                           FuzzedParser{"json", FuzzJson, 20'000},
                                           FuzzedParser{"avro", FuzzAvro, 30'000},
                                           FuzzedParser{"sequence_file", FuzzSequenceFile, 20'000},
                                           FuzzedParser{"rc_file", FuzzRcFile, 20'000},
                                           FuzzedParser{"hive_export", FuzzHiveExport, 5'000},
                                           FuzzedParser{"message", FuzzMessage, 10'000},
                                           FuzzedParser{"thrift", FuzzThrift, 50'000},
                                           FuzzedParser{"token", FuzzToken, 50'000},
                                           FuzzedParser{"notifications", FuzzNotifications, 20'000},
                                           FuzzedParser{"s3_reply", FuzzS3Reply, 100'000},
                                           FuzzedParser{"cloud_reply", FuzzCloudReply, 10'000},
                                           FuzzedParser{"webhdfs_reply", FuzzWebhdfsReply, 20'000}),
                         [](const auto& parser) { return parser.param.corpus; });

}  // namespace
}  // namespace skep::fuzz
