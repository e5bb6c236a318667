// An addon with one function, nap(microseconds). It sleeps for that time, or until the event loop has input.
#define _GNU_SOURCE
#include <node_api.h>
#include <poll.h>
#include <sys/prctl.h>

int uv_backend_fd(const struct uv_loop_s* loop);

static napi_value Nap(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value argument;
  int64_t micros = 0;
  struct uv_loop_s* loop;
  napi_get_cb_info(env, info, &count, &argument, NULL, NULL);
  napi_get_value_int64(env, argument, &micros);
  napi_get_uv_event_loop(env, &loop);
  struct pollfd input = {uv_backend_fd(loop), POLLIN, 0};
  // After a signal, the caller only looks at the clock a little early.
  ppoll(&input, 1, &(struct timespec){micros / 1000000, micros % 1000000 * 1000}, NULL);
  return NULL;
}

NAPI_MODULE_INIT() {
  // By default, the kernel may wake a thread 50 µs late.
  prctl(PR_SET_TIMERSLACK, 1);
  napi_value nap = NULL;
  napi_create_function(env, "nap", NAPI_AUTO_LENGTH, Nap, NULL, &nap);
  return nap;
}
