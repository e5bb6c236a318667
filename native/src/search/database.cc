// A connection to one SQLite file. Several threads may share it, but only one may use it at a time.
#include <sqlite3.h>

#include <chrono>
#include <unordered_map>
#include <utility>

#include "search/shared.h"
#include "search/values.h"

namespace basalt::search {
namespace {

using Clock = std::chrono::steady_clock;

/** Bounds the memory of one result: 256 MiB of numbers. */
constexpr size_t kMaxValues = 32 * 1024 * 1024;
constexpr int kStepsPerCheck = 10'000;

/** The tokenizer `given`. Each token follows a marker: 1 for the next position, 2 for the same position. */
int Tokenize(Fts5Tokenizer*, void* context, int, const char* text, int length,
             int (*take)(void*, int, const char*, int, int, int)) {
  for (int start = 0, end = 0; start < length; start = end) {
    for (end = start + 1; end < length && text[end] != 1 && text[end] != 2;) end++;
    const int flags = text[start] == 2 ? FTS5_TOKEN_COLOCATED : 0;
    const int status = take(context, flags, text + start + 1, end - start - 1, start, end);
    if (status != SQLITE_OK) return status;
  }
  return SQLITE_OK;
}

struct Connection {
  ~Connection() {
    for (const auto& [sql, statement] : statements) sqlite3_finalize(statement);
    sqlite3_close(sqlite);
  }

  /** Statements are constants of the caller, so there are only a few. */
  sqlite3_stmt* Prepared(const std::string& sql) {
    sqlite3_stmt*& statement = statements[sql];
    if (statement == nullptr) sqlite3_prepare_v2(sqlite, sql.c_str(), -1, &statement, nullptr);
    return statement;
  }

  bool IsLate() const { return Clock::now() > deadline; }

  sqlite3* sqlite = nullptr;
  std::unordered_map<std::string, sqlite3_stmt*> statements;
  Clock::time_point deadline = Clock::time_point::max();
  /** The result of `collect`, and whether it has positions. */
  std::vector<double> occurrences;
  bool with_positions = false;
};

/** FTS5's function `collect`. Its one call walks all rows of the phrase, which is five times as fast as a step of SQL for each. */
void Collect(const Fts5ExtensionApi* api, Fts5Context* fts, sqlite3_context* result, int, sqlite3_value**) {
  const auto take = [](const Fts5ExtensionApi* api, Fts5Context* row, void* own) {
    auto& connection = *static_cast<Connection*>(own);
    Fts5PhraseIter phrase;
    int column = 0;
    int position = 0;
    const int status = api->xPhraseFirst(row, 0, &phrase, &column, &position);
    for (; status == SQLITE_OK && column >= 0; api->xPhraseNext(row, &phrase, &column, &position)) {
      connection.occurrences.push_back(api->xRowid(row));
      if (connection.with_positions) connection.occurrences.push_back(position);
      const size_t count = connection.occurrences.size();
      if (count > kMaxValues) return SQLITE_TOOBIG;
      if (count % kStepsPerCheck == 0 && connection.IsLate()) return SQLITE_ABORT;
    }
    return status;
  };
  if (const int status = api->xQueryPhrase(fts, 0, api->xUserData(fts), take); status != SQLITE_OK) sqlite3_result_error_code(result, status);
}

bool ExtendFts(Connection* connection) {
  fts5_api* api = nullptr;
  sqlite3_stmt* statement = nullptr;
  if (sqlite3_prepare_v2(connection->sqlite, "SELECT fts5(?)", -1, &statement, nullptr) != SQLITE_OK) return false;
  sqlite3_bind_pointer(statement, 1, &api, "fts5_api_ptr", nullptr);
  sqlite3_step(statement);
  sqlite3_finalize(statement);
  const auto create = [](void* context, const char**, int, Fts5Tokenizer** made) {
    *made = static_cast<Fts5Tokenizer*>(context);
    return SQLITE_OK;
  };
  fts5_tokenizer methods{create, [](Fts5Tokenizer*) {}, Tokenize};
  return api != nullptr && api->xCreateTokenizer(api, "given", connection, &methods, nullptr) == SQLITE_OK &&
         api->xCreateFunction(api, "collect", connection, Collect, nullptr) == SQLITE_OK;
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
    // Only this process uses the file. With unix-excl, its connections lock each other without system calls.
    if (sqlite3_open_v2(path.c_str(), &connection_->sqlite, flags, "unix-excl") != SQLITE_OK || !ExtendFts(connection_.get())) {
      Failure(info.Env());
      return;
    }
    const auto is_late = [](void* connection) -> int { return static_cast<Connection*>(connection)->IsLate(); };
    sqlite3_progress_handler(connection_->sqlite, kStepsPerCheck, is_late, connection_.get());
  }

  Napi::Value Handle(const Napi::CallbackInfo& info) { return Napi::Number::New(info.Env(), Shared<Connection>::HandleOf(connection_)); }

  void Run(const Napi::CallbackInfo& info) {
    if (!connection_ || sqlite3_exec(connection_->sqlite, BytesOf(info[0]).c_str(), nullptr, nullptr, nullptr) != SQLITE_OK) Failure(info.Env());
  }

  Napi::Value Rows(const Napi::CallbackInfo& info) {
    const Napi::Env env = info.Env();
    auto values = Napi::Array::New(env);
    uint32_t count = 0;
    const bool is_done = Each(BytesOf(info[0]), info[1], [&](sqlite3_stmt* statement, int column) {
      if (sqlite3_column_type(statement, column) < SQLITE_TEXT) {
        values.Set(count++, sqlite3_column_double(statement, column));
      } else {
        const auto* bytes = static_cast<const char*>(sqlite3_column_blob(statement, column));
        values.Set(count++, TextOf(env, {bytes, static_cast<size_t>(sqlite3_column_bytes(statement, column))}));
      }
    });
    return is_done ? values : Napi::Value();
  }

  Napi::Value Numbers(const Napi::CallbackInfo& info) {
    std::vector<double> numbers;
    const auto take = [&](sqlite3_stmt* statement, int at) { numbers.push_back(sqlite3_column_double(statement, at)); };
    return Each(BytesOf(info[0]), info[1], take) ? ArrayOf(info.Env(), numbers) : Napi::Value();
  }

  Napi::Value Occurrences(const Napi::CallbackInfo& info) {
    if (connection_) connection_->with_positions = info[1].ToBoolean();
    const bool is_done = Each("SELECT collect(tokens) FROM tokens WHERE tokens MATCH ? LIMIT 1", info[0], [](sqlite3_stmt*, int) {});
    const std::vector<double> found = connection_ ? std::exchange(connection_->occurrences, {}) : std::vector<double>();
    return is_done ? ArrayOf(info.Env(), found) : Napi::Value();
  }

  void Limit(const Napi::CallbackInfo& info) {
    const int64_t ms = info[0].As<Napi::Number>().Int64Value();
    if (connection_) connection_->deadline = ms < 0 ? Clock::time_point::max() : Clock::now() + std::chrono::milliseconds(ms);
  }

  void Close(const Napi::CallbackInfo&) { connection_.reset(); }

 private:
  /** Runs the statement once for each set of its parameters, and passes on all columns of all rows. */
  template <typename Take>
  bool Each(const std::string& sql, Napi::Value parameters, Take take) {
    const Napi::Env env = parameters.Env();
    sqlite3_stmt* statement = connection_ ? connection_->Prepared(sql) : nullptr;
    if (statement == nullptr) return Failure(env);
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
      while ((status = sqlite3_step(statement)) == SQLITE_ROW && (taken += columns) <= kMaxValues) {
        for (int column = 0; column < columns; column++) take(statement, column);
      }
      if (status == SQLITE_ROW || (status == SQLITE_TOOBIG && sqlite3_stmt_readonly(statement))) Fail(env, "The query reads too many entries of the index", "SEARCH_REFUSED");
      else if (status != SQLITE_DONE) Failure(env);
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
    // FTS5 takes only integers as ids of rows.
    const double number = value.As<Napi::Number>();
    if (std::abs(number) < 0x1p53 && number == static_cast<int64_t>(number)) sqlite3_bind_int64(statement, position, number);
    else sqlite3_bind_double(statement, position, number);
  }

  bool Failure(Napi::Env env) {
    if (!connection_) {
      Fail(env, "The index is closed", "SEARCH_CLOSED");
      return false;
    }
    const int code = sqlite3_errcode(connection_->sqlite);
    Fail(env, sqlite3_errmsg(connection_->sqlite),
         connection_->IsLate() ? "SEARCH_TIMEOUT" : code == SQLITE_CORRUPT ? "SEARCH_DAMAGED" : "SEARCH_FAILED");
    return false;
  }

  std::shared_ptr<Connection> connection_;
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
                                Database::InstanceMethod<&Database::Occurrences>("occurrences"),
                                Database::InstanceMethod<&Database::Limit>("limit"),
                                Database::InstanceMethod<&Database::Close>("close")});
}

}  // namespace basalt::search
