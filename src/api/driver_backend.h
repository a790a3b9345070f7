#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "src/api/access/tokens.h"
#include "src/api/common/backend.h"
#include "src/runtime/driver.h"

namespace muster::api {

// The Backend of a running agent.
class DriverBackend : public Backend {
 public:
  // The parts of the agent that must outlive this object.
  struct Parts {
    runtime::Driver* driver = nullptr;
    UserEvents* user_events = nullptr;
    History* history = nullptr;
    ServiceDirectory* services = nullptr;
    ClusterKeys* cluster_keys = nullptr;
    Inquiries* inquiries = nullptr;
    Presence* presence = nullptr;             // null: there is no datastore
    Encryption* encryption = nullptr;         // null: there are no keys
    const DataFolderState* folder = nullptr;  // null: its state is unknown
    const HandlerStats* handlers = nullptr;   // null: there are none
    const HttpAccess* access = nullptr;       // null: there is no API over TCP
    std::function<absl::Status(const wire::Tags& set, const std::vector<std::string>& remove)>
        change_tags;
    const core::Doubt* address_fault = nullptr;  // null: it is unknown
  };
  explicit DriverBackend(const Parts& parts) : parts_(parts), driver_(parts.driver) {}

  TimePoint now() const override { return driver_->now(); }
  int64_t ToUnixMicros(TimePoint t) const override { return driver_->ToUnixMicros(t); }
  const std::string& cluster() const override { return driver_->node().identity().cluster; }
  HostId self() const override { return driver_->node().id(); }
  uint64_t epoch() const override { return driver_->node().identity().epoch; }
  uint64_t version() const override { return driver_->node().showing().version; }
  size_t size() const override { return driver_->node().members().size(); }
  core::MemberView view(size_t index) const override;
  std::string_view name(size_t index) const override {
    return driver_->node().members()[index].attributes().name;
  }
  int64_t IndexOf(const HostId& id) const override { return driver_->node().members().IndexOf(id); }
  std::string DisplayName(size_t index) const override {
    return driver_->node().members().DisplayName(index);
  }
  TimePoint back_at(const HostId& id) const override {
    return driver_->node().members().BackAt(id);
  }
  StatusView status() const override;
  std::string warning() const override { return doubt().ToText(); }
  core::Awaited awaited() const override { return driver_->node().awaited(); }
  Presence* presence() const override { return parts_.presence; }
  UserEvents* user_events() const override { return parts_.user_events; }
  History* history() const override { return parts_.history; }
  ServiceDirectory* services() const override { return parts_.services; }
  ClusterKeys* cluster_keys() const override { return parts_.cluster_keys; }
  Inquiries* inquiries() const override { return parts_.inquiries; }
  Encryption* encryption() const override { return parts_.encryption; }

  void Join(const std::vector<std::string>& targets, JoinResult on_result,
            std::function<void()> on_done) override {
    driver_->Join(targets, std::move(on_result), std::move(on_done));
  }
  absl::Status Leave() override;
  // Also removes the member's row from the datastore.
  absl::Status ForceLeave(const HostId& id, bool prune, bool evict) override;
  absl::Status ChangeTags(const wire::Tags& set, const std::vector<std::string>& remove) override {
    return parts_.change_tags(set, remove);
  }
  absl::Status SetAway(Duration length) override { return driver_->SetAway(length); }
  absl::Status Ping(const HostId& id, PingResult on_result) override {
    return driver_->Ping(id, std::move(on_result));
  }

 private:
  bool has_address_fault() const {
    return parts_.address_fault != nullptr && !parts_.address_fault->finding.empty();
  }
  core::Doubt doubt() const {
    return has_address_fault() ? *parts_.address_fault : driver_->node().doubt();
  }

  const Parts parts_;
  runtime::Driver* const driver_;
};

}  // namespace muster::api
