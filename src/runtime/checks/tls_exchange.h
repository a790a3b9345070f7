#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <string>

#include "src/runtime/checks/check_result.h"
#include "src/runtime/checks/check_target.h"
#include "src/runtime/checks/response_drain.h"
#include "src/runtime/loop/handle.h"

namespace muster::runtime {

struct Trust;

// Runs one HTTPS request at a time on another thread, so the event loop never waits for GnuTLS, a
// CA file or a handshake. The shared thread pool grows on demand, so a slow request never delays
// another health check. Destroy this object only between requests.
class TlsExchange {
 public:
  using Done = std::function<void(const CheckResult& result)>;

  // After the HTTP status is read, `drain` discards the rest of the response. `drain` must outlive
  // this object.
  TlsExchange(uv_loop_t* loop, ResponseDrain* drain) : loop_(loop), drain_(drain) {}

  // Sends `request` over TLS on the connected `socket`, and takes ownership of the socket. `done`
  // runs on the event loop's thread, possibly within Start() or Stop().
  void Start(int socket, const CheckTarget& target, const WebHost& host, std::string request,
             Done done);
  // Aborts the request. Its `done` callback runs only once the request's thread is outside GnuTLS,
  // so that the process can then exit safely.
  void Stop();
  // Refines a timeout `result` if the request was stuck on the CA file or the handshake. `within`
  // is a message suffix such as " within 2s".
  void ExplainTimeOut(const std::string& within, CheckResult* result) const;

 private:
  struct Job;
  void Finish(const CheckResult& result);

  uv_loop_t* const loop_;
  ResponseDrain* const drain_;
  std::shared_ptr<Job> job_;
  std::weak_ptr<Job> abandoned_;        // a stopped job that is still blocked on the CA file
  std::shared_ptr<const Trust> trust_;  // the CA certificates of the last request
  Handle<uv_async_t> has_ended_;
  Done done_;
};

}  // namespace muster::runtime
