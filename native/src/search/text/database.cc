// The class `Database` of JavaScript: SQL, and the inverted index in the tables `terms` and `blocks`.
#include "search/shared.h"
#include "search/text/checked-pages.h"
#include "search/text/posting-reader.h"
#include "search/text/posting-writer.h"
#include "search/values.h"

namespace basalt::search {
namespace {

constexpr int kStepsPerCheck = 10'000;
/** The memory of one value of a result while it is collected and passed on, without its text. */
constexpr size_t kBytesPerValue = 32;

std::vector<std::string> TextsOf(Napi::Value list) {
  const auto array = list.As<Napi::Array>();
  std::vector<std::string> texts(array.Length());
  for (uint32_t at = 0; at < texts.size(); at++) {
    const Napi::HandleScope scope(list.Env());
    texts[at] = BytesOf(array.Get(at));
  }
  return texts;
}

constexpr Failure kUnfitScoring{"the scoring does not fit its tokens"};

std::optional<Scoring> ScoringOf(Napi::Value numbers, size_t tokens) {
  const std::span<const double> given = NumbersOf(numbers);
  constexpr size_t kHead = 5;
  const size_t variants = given.size() < kHead ? 0 : given[0];
  if (variants > kMostVariants || given.size() != kHead + variants * (1 + tokens)) return std::nullopt;
  return Scoring{given.subspan(kHead, variants), given.subspan(kHead + variants), given[1], given[2], given[3], given[4] != 0};
}

class Database : public Napi::ObjectWrap<Database> {
 public:
  explicit Database(const Napi::CallbackInfo& info) : ObjectWrap(info) {
    if (info[0].IsNumber()) {
      connection_ = Shared<Connection>::Find(info[0].As<Napi::Number>());
      return;
    }
    const std::string path = info[0].As<Napi::String>();
    const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
    connection_ = std::make_shared<Connection>();
    if (sqlite3_open_v2(path.c_str(), &connection_->sqlite, flags, CheckedPagesVfs()) != SQLITE_OK) {
      Fail(info.Env(), connection_->LastFailure());
      return;
    }
    int reserved = kPageChecksumBytes;
    sqlite3_file_control(connection_->sqlite, "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved);
    const auto is_late = [](void* connection) -> int { return static_cast<Connection*>(connection)->deadline.IsOver(); };
    sqlite3_progress_handler(connection_->sqlite, kStepsPerCheck, is_late, connection_.get());
  }

  Napi::Value Handle(const Napi::CallbackInfo& info) { return Napi::Number::New(info.Env(), Shared<Connection>::HandleOf(connection_)); }

  void Run(const Napi::CallbackInfo& info) {
    if (IsOpen(info.Env()) && sqlite3_exec(connection_->sqlite, BytesOf(info[0]).c_str(), nullptr, nullptr, nullptr) != SQLITE_OK) {
      Fail(info.Env(), connection_->LastFailure());
    }
  }

  Napi::Value Rows(const Napi::CallbackInfo& info) {
    const Napi::Env env = info.Env();
    auto values = Napi::Array::New(env);
    uint32_t count = 0;
    const bool is_done = Each(BytesOf(info[0]), info[1], [&](sqlite3_stmt* statement, int column) {
      if (sqlite3_column_type(statement, column) < SQLITE_TEXT) {
        values.Set(count++, sqlite3_column_double(statement, column));
        return size_t{0};
      } else {
        const auto* bytes = static_cast<const char*>(sqlite3_column_blob(statement, column));
        const size_t size = sqlite3_column_bytes(statement, column);
        values.Set(count++, TextOf(env, {bytes, size}));
        return size;
      }
    });
    return is_done ? values : Napi::Value();
  }

  Napi::Value Numbers(const Napi::CallbackInfo& info) {
    std::vector<double> numbers;
    const auto take = [&](sqlite3_stmt* statement, int at) {
      numbers.push_back(sqlite3_column_double(statement, at));
      return size_t{0};
    };
    return Each(BytesOf(info[0]), info[1], take) ? ArrayOf(info.Env(), numbers) : Napi::Value();
  }

  Napi::Value Post(const Napi::CallbackInfo& info) {
    const auto count = [&](size_t at) { return info[at].As<Napi::Number>().Uint32Value(); };
    const std::string old = BytesOf(info[1]), added = BytesOf(info[3]);
    return Napi::Number::New(info.Env(), writer_.Change(NumberOf(info[0]), {old, count(2)}, {added, count(4)}, count(5)));
  }

  void Flush(const Napi::CallbackInfo& info) {
    if (IsOpen(info.Env()) && writer_.bytes() > 0) Succeeds(info.Env(), writer_.Flush(*connection_));
  }

  Napi::Value UnflushedBytes(const Napi::CallbackInfo& info) { return Napi::Number::New(info.Env(), writer_.bytes()); }

  Napi::Value CachedBytes(const Napi::CallbackInfo& info) {
    int bytes = 0, highest = 0;
    if (connection_) sqlite3_db_status(connection_->sqlite, SQLITE_DBSTATUS_CACHE_USED, &bytes, &highest, 0);
    return Napi::Number::New(info.Env(), bytes);
  }

  Napi::Value Matches(const Napi::CallbackInfo& info) {
    const Napi::Env env = info.Env();
    if (!MayRead(env)) return {};
    const std::vector<std::string> tokens = TextsOf(info[0]);
    const std::optional<Scoring> scoring = ScoringOf(info[1], tokens.size());
    if (!scoring) return Fail(env, kUnfitScoring);
    const Candidates candidates = info[2].IsTypedArray() ? Candidates(NumbersOf(info[2])) : std::nullopt;
    PostingReader reader(*connection_);
    const std::vector<Occurring> postings = reader.Find(tokens, candidates, most_values_);
    if (!Succeeds(env, reader.failure())) return {};
    size_t count = 0;
    for (size_t at = 0; at < postings.size(); at++) count += at == 0 || postings[at].id != postings[at - 1].id;
    auto found = Napi::Float64Array::New(env, 2 * count);
    Score(postings, *scoring, found.Data(), found.Data() + count);
    return found;
  }

  Napi::Value BestMatches(const Napi::CallbackInfo& info) {
    const Napi::Env env = info.Env();
    if (!MayRead(env)) return {};
    const std::vector<std::string> tokens = TextsOf(info[0]);
    const std::optional<Scoring> scoring = ScoringOf(info[1], tokens.size());
    const double longest = NumberOf(info[2]), wanted = NumberOf(info[3]);
    if (!scoring || !(longest >= 0 && longest < tokens.size() && wanted >= 1)) return Fail(env, kUnfitScoring);
    PostingReader reader(*connection_);
    const Best best = reader.FindBest(tokens, longest, *scoring, wanted, most_values_);
    if (!Succeeds(env, reader.failure())) return {};
    auto found = Napi::Float64Array::New(env, 2 * best.ids.size() + 1);
    *std::ranges::copy(best.scores, std::ranges::copy(best.ids, found.Data()).out).out = best.total;
    return found;
  }

  Napi::Value AreClose(const Napi::CallbackInfo& info) {
    if (!IsOpen(info.Env())) return {};
    const auto lists = info[0].As<Napi::Array>();
    std::vector<std::vector<std::string>> groups;
    for (uint32_t at = 0; at < lists.Length(); at++) groups.push_back(TextsOf(lists.Get(at)));
    const std::span<const double> candidates = NumbersOf(info[1]);
    auto marks = Napi::Uint8Array::New(info.Env(), candidates.size());
    PostingReader reader(*connection_);
    reader.MarkClose(groups, candidates, NumberOf(info[2]), info[3].ToBoolean(), marks.Data());
    return Succeeds(info.Env(), reader.failure()) ? marks : Napi::Value();
  }

  void Limit(const Napi::CallbackInfo& info) {
    if (connection_) connection_->deadline = Deadline(NumberOf(info[0]));
    most_values_ = info[1].IsNumber() ? CountOf(info[1]) / kBytesPerValue : SIZE_MAX;
    AvoidDisk(info[2].ToBoolean());
  }

  void Close(const Napi::CallbackInfo&) {
    connection_.reset();
    writer_ = PostingWriter();
  }

 private:
  /** Runs the statement once for each set of its parameters, and passes on all columns of all rows. `take` returns the bytes of a text. */
  template <typename Take>
  bool Each(const std::string& sql, Napi::Value parameters, Take take) {
    const Napi::Env env = parameters.Env();
    if (!MayRead(env)) return false;
    sqlite3_stmt* statement = connection_->Prepared(sql);
    if (statement == nullptr) return Succeeds(env, connection_->LastFailure());
    const size_t width = sqlite3_bind_parameter_count(statement);
    const int columns = sqlite3_column_count(statement);
    const double* numbers = parameters.IsTypedArray() ? parameters.As<Napi::Float64Array>().Data() : nullptr;
    const auto list = parameters.As<Napi::Object>();
    const size_t runs = width == 0 ? 1 : list.Get("length").As<Napi::Number>().Uint32Value() / width;
    std::vector<std::string> buffers(width);
    size_t taken = 0;
    for (size_t run = 0; run < runs; run++) {
      const Napi::HandleScope scope(env);
      for (uint32_t at = 0; at < width; at++) {
        if (numbers != nullptr) sqlite3_bind_double(statement, at + 1, numbers[run * width + at]);
        else Bind(statement, at + 1, list.Get(static_cast<uint32_t>(run * width + at)), buffers[at]);
      }
      int status;
      while ((status = sqlite3_step(statement)) == SQLITE_ROW && (taken += columns) <= most_values_) {
        for (int column = 0; column < columns; column++) taken += take(statement, column) / kBytesPerValue;
      }
      if (status != SQLITE_DONE) Fail(env, status == SQLITE_ROW ? kTooManyValues : connection_->LastFailure());
      sqlite3_reset(statement);
      if (status != SQLITE_DONE || run + 1 == runs) sqlite3_clear_bindings(statement);
      if (status != SQLITE_DONE) return false;
    }
    return true;
  }

  /** A text stays in `buffer`, which SQLite reads without a copy. */
  static void Bind(sqlite3_stmt* statement, int position, Napi::Value value, std::string& buffer) {
    size_t length = 0;
    if (napi_get_value_string_latin1(value.Env(), value, nullptr, 0, &length) == napi_ok) {
      if (buffer.size() < length) buffer.resize(length);
      napi_get_value_string_latin1(value.Env(), value, buffer.data(), length + 1, &length);
      sqlite3_bind_text64(statement, position, buffer.data(), length, SQLITE_STATIC, SQLITE_UTF8);
      return;
    }
    const double number = value.As<Napi::Number>();
    if (std::abs(number) < 0x1p53 && number == static_cast<int64_t>(number)) sqlite3_bind_int64(statement, position, number);
    else sqlite3_bind_double(statement, position, number);
  }

  static bool Succeeds(Napi::Env env, Failure failure) {
    if (failure) Fail(env, failure);
    return !failure;
  }

  bool IsOpen(Napi::Env env) const { return Succeeds(env, connection_ ? Failure() : kClosed); }

  /** SQLite looks at the deadline only within a long statement. */
  bool MayRead(Napi::Env env) const { return IsOpen(env) && Succeeds(env, connection_->deadline.IsOver() ? kTimeout : Failure()); }

  std::shared_ptr<Connection> connection_;
  PostingWriter writer_;
  /** Bounds the memory of one result. */
  size_t most_values_ = SIZE_MAX;
};

}  // namespace

Napi::Function DefineDatabase(Napi::Env env) {
  // The statistics take a global lock for each allocation. Only the first thread may change the setting.
  [[maybe_unused]] static const int configured = sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
  return Database::DefineClass(env, "Database",
                               {Database::InstanceMethod<&Database::Handle>("handle"),
                                Database::InstanceMethod<&Database::Run>("run"),
                                Database::InstanceMethod<&Database::Rows>("rows"),
                                Database::InstanceMethod<&Database::Numbers>("numbers"),
                                Database::InstanceMethod<&Database::Post>("post"),
                                Database::InstanceMethod<&Database::Flush>("flush"),
                                Database::InstanceMethod<&Database::UnflushedBytes>("unflushedBytes"),
                                Database::InstanceMethod<&Database::CachedBytes>("cachedBytes"),
                                Database::InstanceMethod<&Database::Matches>("matches"),
                                Database::InstanceMethod<&Database::BestMatches>("bestMatches"),
                                Database::InstanceMethod<&Database::AreClose>("areClose"),
                                Database::InstanceMethod<&Database::Limit>("limit"),
                                Database::InstanceMethod<&Database::Close>("close")});
}

}  // namespace basalt::search
