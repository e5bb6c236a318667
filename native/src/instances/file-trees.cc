#include "instances/file-trees.h"

#include <unistd.h>

#include <algorithm>
#include <memory>
#include <vector>

namespace basalt {

using rocksdb::Env;
using rocksdb::Status;

Status RemoveTree(Env* env, const std::string& path) {
  bool is_directory = false;
  Status status = env->IsDirectory(path, &is_directory);
  if (!status.ok()) return status;
  if (!is_directory) return env->DeleteFile(path);
  std::vector<std::string> children;
  status = env->GetChildren(path, &children);
  for (const std::string& child : children) {
    if (child == "." || child == "..") continue;
    if (status.ok()) status = RemoveTree(env, path + "/" + child);
  }
  return status.ok() ? env->DeleteDir(path) : status;
}

Status RemoveTreeIfAny(Env* env, const std::string& path) {
  const Status exists = env->FileExists(path);
  return exists.IsNotFound() ? Status::OK() : RemoveTree(env, path);
}

Status WriteAgain(rocksdb::FileSystem* files, const std::string& path, uint64_t from, uint64_t to) {
  std::unique_ptr<rocksdb::FSRandomRWFile> file;
  Status status = files->NewRandomRWFile(path, {}, &file, nullptr);
  std::string buffer(std::min<uint64_t>(to - from, size_t{1} << 20), '\0');
  const bool has_bytes = from < to;
  for (rocksdb::Slice read; status.ok() && from < to; from += read.size()) {
    status = file->Read(from, std::min<uint64_t>(to - from, buffer.size()), {}, &read, buffer.data(), nullptr);
    if (status.ok()) status = read.empty() ? Status::Corruption("a file is too short", path) : file->Write(from, read, {}, nullptr);
  }
  if (status.ok()) status = file->Sync({}, nullptr);
  if (!status.ok() || !has_bytes) return status;
  std::unique_ptr<rocksdb::FSRandomAccessFile> cached;
  status = files->NewRandomAccessFile(path, {}, &cached, nullptr);
  // Linux drops only whole pages, and a large one may begin far before `from`.
  const uint64_t page_bytes = static_cast<uint64_t>(getpagesize());
  return status.ok() ? Status(cached->InvalidateCache(0, (to + page_bytes - 1) / page_bytes * page_bytes)) : status;
}

Status SyncDirectory(Env* env, const std::string& path) {
  std::unique_ptr<rocksdb::Directory> directory;
  const Status status = env->NewDirectory(path, &directory);
  return status.ok() ? directory->Fsync() : status;
}

Status WriteFileSynced(Env* env, const std::string& path, const rocksdb::Slice& content) {
  std::unique_ptr<rocksdb::WritableFile> file;
  Status status = env->NewWritableFile(path, &file, rocksdb::EnvOptions());
  if (status.ok()) status = file->Append(content);
  if (status.ok()) status = file->Sync();
  return status.ok() ? file->Close() : status;
}

Status CopyFileSynced(Env* env, const std::string& from, const std::string& to, uint64_t bytes) {
  std::unique_ptr<rocksdb::SequentialFile> source;
  std::unique_ptr<rocksdb::WritableFile> target;
  Status status = env->NewSequentialFile(from, &source, rocksdb::EnvOptions());
  if (status.ok()) status = env->NewWritableFile(to, &target, rocksdb::EnvOptions());
  std::string buffer(size_t{1} << 20, '\0');
  for (rocksdb::Slice read; status.ok() && bytes > 0; bytes -= read.size()) {
    status = source->Read(std::min<uint64_t>(bytes, buffer.size()), &read, buffer.data());
    if (status.ok()) status = read.empty() ? Status::Corruption("a file is too short", from) : target->Append(read);
  }
  if (status.ok()) status = target->Sync();
  return status.ok() ? target->Close() : status;
}

}  // namespace basalt
