// Lets a JavaScript object of one thread use the native object of another. Only a number travels between them.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <unordered_map>

namespace basalt::search {

template <typename Object>
class Shared {
 public:
  /** The handle does not keep the object alive. */
  static uint32_t HandleOf(const std::shared_ptr<Object>& object) {
    const std::lock_guard lock(mutex_);
    std::erase_if(objects_, [](const auto& entry) { return entry.second.expired(); });
    objects_[++last_handle_] = object;
    return last_handle_;
  }

  /** Null if all its users have closed the object. */
  static std::shared_ptr<Object> Find(uint32_t handle) {
    const std::lock_guard lock(mutex_);
    const auto found = objects_.find(handle);
    return found == objects_.end() ? nullptr : found->second.lock();
  }

 private:
  static inline std::mutex mutex_;
  static inline std::unordered_map<uint32_t, std::weak_ptr<Object>> objects_;
  static inline uint32_t last_handle_ = 0;
};

}  // namespace basalt::search
