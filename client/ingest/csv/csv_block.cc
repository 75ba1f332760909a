#include "client/ingest/csv/csv_block.h"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <algorithm>
#include <bit>
#include <cstring>
#include <optional>
#include <utility>

#include "storage/base/text.h"

namespace skep::ingest {
namespace {

// The methods that read return false if the row is incomplete, or after setting the block's `stop`.
class CsvSplitter {
 public:
  CsvSplitter(std::string_view text, const CsvLayout& layout)
      : layout_(layout),
        delimiter_(layout.parse.delimiter),
        escapes_(layout.escapes),
        doubts_quotes_(layout.parse.quoting && escapes_ == Escapes::kDetect && !layout.has_quotes),
        quoting_(layout.parse.quoting && !doubts_quotes_ &&
                 (escapes_ != Escapes::kAll || delimiter_ != '\t')),
        begin_(text.data()),
        end_(begin_ + text.size()),
        at_(begin_) {
    ends_field_[static_cast<uint8_t>(delimiter_)] = true;
    ends_field_[uint8_t{'\n'}] = true;
    ends_field_[uint8_t{'\r'}] = escapes_ != Escapes::kAll || !layout.bare_line_feeds;
    std::ranges::copy(ends_field_, special_);
    special_[uint8_t{'\\'}] |= escapes_ == Escapes::kAll || escapes_ == Escapes::kDetect;
  }

  CsvBlock Split(int64_t max_rows) {
    size_t& width = block_.row_width;
    while (std::cmp_less(block_.rows, max_rows)) {
      while (layout_.parse.ignore_empty_lines && at_ < end_ && IsLineBreak(at_)) ++at_;
      block_.bytes = at_ - begin_;
      const size_t before = block_.fields.size();
      if (!ReadRow() || (block_.rows > 0 && block_.fields.size() - before != width)) {
        block_.fields.resize(before);
        block_.forms.resize(before);
        break;
      }
      width = block_.fields.size() - before;
      block_.starts.push_back(std::exchange(block_.bytes, at_ - begin_));
      if (++block_.rows == 1) Reserve(max_rows);
    }
    return std::move(block_);
  }

 private:
  bool EndsField(char c) const { return ends_field_[static_cast<uint8_t>(c)]; }
  // At the end of the text it may still be one.
  bool IsLoneCr(const char* at) const {
    return *at == '\r' && layout_.lone_cr_is_text && (at + 1 == end_ || at[1] != '\n');
  }
  bool IsLineBreak(const char* at) const {
    return *at != delimiter_ && EndsField(*at) && !IsLoneCr(at);
  }

  bool Stop(CsvStop why) {
    block_.stop = why;
    return false;
  }

  // For rows like the first.
  void Reserve(int64_t max_rows) {
    constexpr int64_t kMostFields = 1 << 16;
    const int64_t rows = std::min<int64_t>(max_rows, (end_ - begin_) / (at_ - begin_));
    const int64_t fields = std::min<int64_t>(rows * std::ssize(block_.fields), kMostFields);
    block_.fields.reserve(fields);
    block_.forms.reserve(fields);
  }

  void Add(const char* from, const char* to, FieldForm form) {
    block_.fields.emplace_back(from, to - from);
    block_.forms.push_back(form);
  }

  // Where the next field that differs from its text is written. None is longer than its text.
  char* Output() {
    if (block_.unescaped == nullptr) {
      block_.unescaped = std::make_unique_for_overwrite<char[]>(end_ - begin_);
      out_ = block_.unescaped.get();
    }
    return out_;
  }

  bool ReadRow() {
    for (int32_t count = 0; count < kMaxCsvFields; ++count) {
      while (layout_.padded && at_ < end_ && *at_ == ' ' && delimiter_ != ' ') ++at_;
      if (at_ == end_ || !(quoting_ && *at_ == '"' ? ReadQuoted() : ReadBare())) return false;
      const char after = *at_++;
      if (after == delimiter_) continue;
      if (after != '\r') return true;
      // A line feed that came later would count as an empty line.
      if (at_ == end_) return layout_.parse.ignore_empty_lines;
      if (*at_ == '\n') ++at_;
      return true;
    }
    return Stop(CsvStop::kTooWide);
  }

  // Passes over bytes that are special in no layout, though perhaps not over all of them.
  const char* SkipOrdinary(const char* at) const {
#ifdef __SSE2__
    for (; end_ - at >= 16; at += 16) {
      const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
      const auto equal = [&](char c) { return _mm_cmpeq_epi8(bytes, _mm_set1_epi8(c)); };
      const unsigned found =
          _mm_movemask_epi8(equal(delimiter_) | equal('\n') | equal('\r') | equal('\\'));
      if (found != 0) return at + std::countr_zero(found);
    }
#endif
    return at;
  }

  bool ReadBare() {
    const char* to = SkipOrdinary(at_);
    while (to < end_ && (!special_[static_cast<uint8_t>(*to)] || IsLoneCr(to))) ++to;
    if (to == end_) return false;
    if (!EndsField(*to)) {
      if (end_ - to <= 2 && end_[-1] != '\n') return false;
      if (to != at_ || end_ - to <= 2 || to[1] != 'N' || !EndsField(to[2]))
        return escapes_ == Escapes::kAll ? ReadEscaped() : Stop(CsvStop::kUndecided);
      to += kNullMarker.size();
    }
    // Where an empty field is null, this is the only way to write the empty string.
    const bool empty = to - at_ == 2 && at_[0] == '"' && at_[1] == '"' && layout_.parse.quoting &&
                       !layout_.marks_nulls && !layout_.spells_nulls;
    if (doubts_quotes_ && *at_ == '"' && !empty) return Stop(CsvStop::kUndecided);
    Add(at_, empty ? at_ : to, empty ? FieldForm::kQuoted : FieldForm::kBare);
    if (layout_.padded) block_.fields.back() = TrimBlanks(block_.fields.back());
    at_ = to;
    return true;
  }

  // Only what the writers of a dialect produce, so that other text with backslashes is noticed.
  std::optional<char> Unescape(char c, bool starts_field) const {
    if (c == '\\') return c;
    // Between tabs only a leading quote is escaped. Others are the value's own, as in JSON.
    if (c == '"' && (starts_field || escapes_ != Escapes::kAll || delimiter_ != '\t')) return c;
    if (escapes_ != Escapes::kAll) return std::nullopt;
    if (c == delimiter_ || c == '\n' || c == ':' || (c == ' ' && starts_field)) return c;
    const size_t index = std::string_view("0bfnrtv").find(c);
    if (index == std::string_view::npos) return std::nullopt;
    return "\0\b\f\n\r\t\v"[index];
  }

  // Unescapes up to the end of the field, or if it is `quoted` up to a quote.
  bool CopyUnescaped(bool quoted) {
    for (const char* const from = at_; at_ < end_; ++at_) {
      if (quoted ? *at_ == '"' : EndsField(*at_) && !IsLoneCr(at_)) return true;
      if (*at_ != '\\') {
        *out_++ = *at_;
        continue;
      }
      if (++at_ == end_) return false;
      const std::optional<char> meant = Unescape(*at_, at_ == from + 1);
      if (!meant) return Stop(CsvStop::kBadEscape);
      *out_++ = *meant;
    }
    return false;
  }

  bool ReadEscaped() {
    const char* const from = Output();
    if (!CopyUnescaped(/*quoted=*/false)) return false;
    Add(from, out_, FieldForm::kEscaped);
    return true;
  }

  bool ReadQuoted() {
    ++at_;
    if (escapes_ == Escapes::kQuoted || escapes_ == Escapes::kAll) {
      const char* const from = Output();
      if (!CopyUnescaped(/*quoted=*/true)) return false;
      Add(from, out_, FieldForm::kQuoted);
    } else if (!ReadDoubledQuotes()) {
      return false;
    }
    ++at_;
    while (at_ < end_ && *at_ == ' ' && delimiter_ != ' ' && delimiter_ != '\t') ++at_;
    if (at_ == end_) return false;
    return EndsField(*at_) || Stop(CsvStop::kAfterQuote);
  }

  // Up to the closing quote.
  bool ReadDoubledQuotes() {
    const char* copy = nullptr;
    while (true) {
      const auto* quote = static_cast<const char*>(std::memchr(at_, '"', end_ - at_));
      if (escapes_ == Escapes::kDetect &&
          std::memchr(at_, '\\', (quote != nullptr ? quote : end_) - at_) != nullptr) {
        return Stop(CsvStop::kUndecided);
      }
      if (quote == nullptr || quote + 1 == end_) return false;
      const bool doubled = quote[1] == '"';
      if (doubled && copy == nullptr) copy = Output();
      if (copy != nullptr) out_ = std::copy(at_, doubled ? quote + 1 : quote, out_);
      if (!doubled) {
        Add(copy != nullptr ? copy : at_, copy != nullptr ? out_ : quote, FieldForm::kQuoted);
        at_ = quote;
        return true;
      }
      at_ = quote + 2;
    }
  }

  const CsvLayout& layout_;
  const char delimiter_;
  const Escapes escapes_;
  const bool doubts_quotes_;
  const bool quoting_;
  const char* const begin_;
  const char* const end_;
  const char* at_;
  char* out_ = nullptr;
  bool ends_field_[256] = {};
  bool special_[256] = {};  // ends a bare field, or may begin an escape
  CsvBlock block_;
};

}  // namespace

CsvBlock SplitCsv(std::string_view text, const CsvLayout& layout, int64_t max_rows) {
  return CsvSplitter(text, layout).Split(max_rows);
}

std::vector<CsvBlock> SplitBlocks(std::string_view text, const CsvLayout& layout) {
  constexpr size_t kMaxBlocks = 1000, kBlockRows = 1024, kBytes = 1 << 20;
  std::vector<CsvBlock> blocks;
  for (size_t bytes = 0; bytes < kBytes && blocks.size() < kMaxBlocks;) {
    // Only the first row may be of any length, because a block may allocate as much as its text.
    const CsvBlock& block = blocks.emplace_back(
        SplitCsv(text.substr(bytes, bytes == 0 ? text.size() : kBytes), layout, kBlockRows));
    if (block.bytes == 0) break;
    bytes += block.bytes;
  }
  return blocks;
}

}  // namespace skep::ingest
