#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "src/api/consul/rejections.h"
#include "src/api/context/call.h"
#include "src/api/http/exchange.h"
#include "src/base/address.h"
#include "src/member/model/findings.h"

namespace muster::api::consul {

class Catalog;
struct CatalogQuery;

// Handles the requests of Consul clients. It has no sockets and no clock: its work runs in the
// queue of the api::Service that owns the context.
class Api {
 public:
  // `context` must outlive this object, and must not run after its destruction.
  Api(Context* context, std::string datacenter);

  // The response can come later.
  void HandleRequest(std::shared_ptr<Exchange> exchange);
  // Whether the request would wait for the initial synchronization, as in Service::WouldHold().
  bool WouldHold(const Request& request) const;
  // Detects changes that cause no event, such as a new instance that is still starting. Call it in
  // each iteration of the loop.
  void PollChanges();
  // Makes present and future blocking queries return immediately. This precedes a restart, because
  // clients back off for seconds after an error.
  void StopBlocking();
  // The rows for `muster doctor`. `address` is that of the listener.
  std::vector<model::Finding> Examine(const Address& address) const;

 private:
  Outcome Read(Call& call, const CatalogQuery& query);
  Reply Reject(const Rejection& rejection);

  Context& context_;
  std::string datacenter_;
  std::weak_ptr<Catalog> catalog_;  // the cached responses own it
  TimePoint started_ = context_.backend.now();
  RecentRejections rejections_;
  uint64_t polled_version_ = 0;
  bool may_block_ = true;
};

}  // namespace muster::api::consul
