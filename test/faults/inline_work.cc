// Runs work for libuv's thread pool on the calling thread, so that no thread's timing decides the
// order of events and a seed replays. The completion callback runs in the loop's next iteration.

#include <uv.h>

#include <memory>

namespace {

struct Completion {
  uv_idle_t handle;
  uv_work_t* request;
  uv_after_work_cb callback;
};

void complete(uv_handle_t* closed) {
  std::unique_ptr<Completion> completion(static_cast<Completion*>(closed->data));
  completion->callback(completion->request, 0);
}

}  // namespace

extern "C" int uv_queue_work(uv_loop_t* loop, uv_work_t* request, uv_work_cb work,
                             uv_after_work_cb after) {
  request->loop = loop;
  work(request);
  // Closing a handle defers the callback, and also runs it when the loop is being destroyed.
  auto* completion = new Completion{{}, request, after};
  uv_idle_init(loop, &completion->handle);
  completion->handle.data = completion;
  uv_close(reinterpret_cast<uv_handle_t*>(&completion->handle), complete);
  return 0;
}
