#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/api/offer/service_directory.h"

namespace muster::api {

// Services in memory. Those of this host belong to `self`.
class FakeServices : public ServiceDirectory {
 public:
  // A service of any member. The reference is valid until the next one.
  ServiceInstance& Add(const HostId& member, const std::string& name, uint16_t port,
                       ServiceStatus status = ServiceStatus::kUp) {
    ++version_now;
    return services.emplace_back(
        ServiceInstance{name, port, status, "", TimePoint::FromMicros(6'000'000), {}, member});
  }

  std::vector<SharedServices> all() const override {
    std::vector<SharedServices> all;
    for (const ServiceInstance& each : services) {
      all.push_back(std::make_shared<const model::PackedServices>(ServiceSet{each}));
    }
    return all;
  }
  SharedServices of(const HostId& member) const override {
    ServiceSet set;
    for (const ServiceInstance& each : services) {
      if (each.member == member) set.push_back(each);
    }
    return std::make_shared<const model::PackedServices>(set);
  }
  const model::ServiceCounts& counts() const override {
    counted.clear();
    for (const ServiceInstance& each : services)
      ++counted[each.name][static_cast<size_t>(each.status)];
    return counted;
  }
  uint64_t version() const override { return version_now; }
  std::vector<KeptServer> kept() const override { return kept_now; }
  std::optional<Order> FindOrder(const ServiceKey& key) const override {
    for (const auto& [order, holder] : orders) {
      if (order.key() == key) return order;
    }
    return std::nullopt;
  }
  std::vector<ServiceKey> FindKeys(const std::string& name, uint16_t port) const override {
    std::set<ServiceKey> keys;
    for (const auto& [order, holder] : orders) {
      if (order.name == name && (port == 0 || order.port == port)) keys.insert(order.key());
    }
    return {keys.begin(), keys.end()};
  }
  std::vector<model::CheckReport> ReportChecks(const model::CheckQuery&) const override {
    return {};
  }
  absl::Status NoteCheck(const ServiceKey&, const std::string&,
                         const model::CheckFailure&) override {
    return absl::OkStatus();
  }
  size_t CountOwn() const override {
    std::set<ServiceKey> keys;
    for (const auto& [order, holder] : orders) keys.insert(order.key());
    return keys.size();
  }
  absl::Status Put(const Order& order, Holder holder) override {
    if (!refusal.ok()) return refusal;
    Holder holder_now = holder;
    std::erase_if(orders, [&](const auto& old) {
      const bool is_same = old.first.key() == order.key();
      if (is_same && holder == 0) holder_now = old.second;
      return is_same;
    });
    orders.emplace_back(order, holder_now);
    Forget(order.key());
    ServiceInstance& service = Add(self, order.name, order.port, order.status);
    service.ip = order.ip;
    service.tags = order.tags;
    service.reason = order.reason;
    return absl::OkStatus();
  }
  void Release(const ServiceKey& key, Holder holder) override {
    const auto is_held = [&](const auto& order) {
      return order.first.key() == key && order.second == holder;
    };
    if (std::erase_if(orders, is_held) == 0) return;
    ++version_now;
    for (ServiceInstance& service : services) {
      if (service.member != self || service.key() != key) continue;
      service.status = ServiceStatus::kDown;
      service.reason = "the program is gone";
    }
  }
  absl::Status Remove(const ServiceKey& key) override {
    if (!Forget(key)) return absl::NotFoundError("this host has no service '" + key.name + "'");
    std::erase_if(orders, [&](const auto& order) { return order.first.key() == key; });
    ++version_now;
    return absl::OkStatus();
  }

  absl::Status SetMaintenance(const ServiceKey& key,
                              const std::optional<MaintenanceOrder>& order) override {
    for (ServiceInstance& service : services) {
      if (service.member != self || service.key() != key) continue;
      service.status = order ? ServiceStatus::kDraining : ServiceStatus::kUp;
      ++version_now;
      return absl::OkStatus();
    }
    return absl::NotFoundError("this host has no service '" + key.name + "'");
  }
  absl::Status Retire(const std::string& name) override {
    if (refusal.ok()) retired_now.push_back(name);
    return refusal;
  }
  std::vector<std::string> retired() const override { return retired_now; }
  absl::Status SetMaintenanceOfAll(const std::optional<std::string>&) override { return refusal; }
  std::vector<ServiceKey> KeysInMaintenance() const override { return {}; }

  HostId self = {uint64_t{1} << 32, 1};
  std::vector<ServiceInstance> services;
  std::vector<std::pair<Order, Holder>> orders;  // of this host
  mutable model::ServiceCounts counted;
  uint64_t version_now = 0;
  std::vector<KeptServer> kept_now;
  std::vector<std::string> retired_now;
  absl::Status refusal;  // of the next orders

 private:
  bool Forget(const ServiceKey& key) {
    return std::erase_if(services, [&](const ServiceInstance& service) {
             return service.member == self && service.key() == key;
           }) > 0;
  }
};

}  // namespace muster::api
