// A connection to one SQLite file. Several threads may share it, but only one may use it at a time.
#pragma once

#include <sqlite3.h>

#include <string>
#include <string_view>
#include <unordered_map>

#include "search/failure.h"

namespace basalt::search {

struct Connection {
  ~Connection() {
    for (const auto& [sql, statement] : statements) sqlite3_finalize(statement);
    sqlite3_close(sqlite);
  }

  /** Statements are constants of the caller, so there are only a few. Null after a failure. */
  sqlite3_stmt* Prepared(const std::string& sql) {
    sqlite3_stmt*& statement = statements[sql];
    if (statement == nullptr) sqlite3_prepare_v2(sqlite, sql.c_str(), -1, &statement, nullptr);
    return statement;
  }

  /** Why the last call of SQLite has failed. The message is valid until the next call. */
  Failure LastFailure() {
    const int code = sqlite3_extended_errcode(sqlite);
    if (code == SQLITE_INTERRUPT) return kTimeout;
    if (code == SQLITE_IOERR_DATA) return Damage("a page of the index has a wrong checksum");
    message = sqlite3_errmsg(sqlite);
    return (code & 0xff) == SQLITE_CORRUPT || code == SQLITE_NOTADB ? Damage(message.c_str()) : Failure{message.c_str()};
  }

  sqlite3* sqlite = nullptr;
  std::unordered_map<std::string, sqlite3_stmt*> statements;
  Deadline deadline;
  std::string message;
};

struct Blob {
  std::string_view bytes;
};

/** A statement that runs several times. The first failure stays in `failure`, and later runs do nothing. */
class Statement {
 public:
  Statement(Connection& connection, const char* sql, Failure& failure) : connection_(connection), failure_(failure) {
    if (!failure_) statement_ = connection.Prepared(sql);
    if (!failure_ && statement_ == nullptr) failure_ = connection.LastFailure();
  }
  Statement(const Statement&) = delete;
  ~Statement() {
    sqlite3_reset(statement_);
    if (statement_ != nullptr) sqlite3_clear_bindings(statement_);
  }

  /** Returns whether there is a first row. The parameters must live until the run has ended. */
  template <typename... Parameters>
  bool Run(const Parameters&... parameters) {
    if (failure_) return false;
    sqlite3_reset(statement_);
    int position = 0;
    (Bind(++position, parameters), ...);
    return Next();
  }

  bool Next() {
    const int status = sqlite3_step(statement_);
    if (status != SQLITE_ROW && status != SQLITE_DONE) failure_ = connection_.LastFailure();
    return status == SQLITE_ROW;
  }

  void End() { sqlite3_reset(statement_); }

  uint64_t Number(int column) const { return sqlite3_column_int64(statement_, column); }

  /** Valid until the next row. */
  std::string_view Bytes(int column) const {
    const auto* bytes = static_cast<const char*>(sqlite3_column_blob(statement_, column));
    return {bytes, static_cast<size_t>(sqlite3_column_bytes(statement_, column))};
  }

 private:
  void Bind(int position, uint64_t number) { sqlite3_bind_int64(statement_, position, number); }
  void Bind(int position, std::string_view text) {
    sqlite3_bind_text64(statement_, position, text.data(), text.size(), SQLITE_STATIC, SQLITE_UTF8);
  }
  void Bind(int position, Blob blob) { sqlite3_bind_blob64(statement_, position, blob.bytes.data(), blob.bytes.size(), SQLITE_STATIC); }

  Connection& connection_;
  Failure& failure_;
  sqlite3_stmt* statement_ = nullptr;
};

}  // namespace basalt::search
