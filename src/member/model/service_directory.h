#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/model/check_report.h"
#include "src/model/names.h"
#include "src/model/phase.h"
#include "src/model/service_fields.h"
#include "src/model/service_key.h"
#include "src/wire/message.h"

namespace muster::model {

// How long an instance is listed while it is down. The numbers are part of the wire format.
enum class Listing : uint8_t {
  kExpires = 0,   // for ten minutes; also the value of every instance that is not down
  kStays = 1,     // for as long as its member is live and publishes it
  kStaysOld = 2,  // the same, once the ten minutes have passed; only ServiceTable sets this
  kDelisted = 8,  // it has been lost for ten minutes; likewise
};

// A program that listens on a port of a member, as this agent knows it.
struct ServiceInstance {
  std::string name;  // of the service, such as "web"
  uint16_t port = 0;
  ServiceStatus status = ServiceStatus::kUp;
  std::string reason;  // why it is down or in maintenance
  TimePoint since;     // the last change of its status
  wire::Tags tags;     // of the service, not of the member
  HostId member = {};
  Address ip = {};      // its own, with port 0; unset: it is at the address of its member
  uint16_t weight = 0;  // for balancers; 0: none was given
  Listing listing = Listing::kExpires;
  Condition condition = {};

  // The released field `failing`: it is down on a live member, and has not ended in an ordinary
  // way. Unlike the phase kBroken, this includes the start period and maintenance.
  bool is_failing() const {
    return (listing == Listing::kStays || listing == Listing::kStaysOld) &&
           KindOfReason(reason) != ReasonKind::kNoResultYet;
  }

  // Where clients connect.
  Address At(const Address& of_member) const {
    return (ip.is_set() ? ip : of_member).WithPort(port);
  }

  ServiceKey key() const { return {name, port, ip}; }
  // Of two services of one member.
  bool IsBefore(const ServiceInstance& other) const {
    return std::tie(name, port, ip) < std::tie(other.name, other.port, other.ip);
  }
  friend bool operator==(const ServiceInstance&, const ServiceInstance&) = default;
};

// The services of one member, by name, port and IP.
using ServiceSet = std::vector<ServiceInstance>;

// The same in little memory: members with equal services share one *shape*.
class PackedServices {
 public:
  // The services without their member and their times.
  static ServiceSet ShapeOf(ServiceSet services);

  PackedServices(std::shared_ptr<const ServiceSet> shape, const ServiceSet& services);
  explicit PackedServices(const ServiceSet& services);  // it shares nothing

  const ServiceSet& shape() const { return *shape_; }
  const HostId& member() const { return member_; }  // zero if it is empty
  size_t size() const { return since_.size(); }
  bool empty() const { return since_.empty(); }
  // Reuses the memory of `service`.
  void Unpack(size_t index, ServiceInstance* service) const;
  ServiceSet Unpack() const;

 private:
  std::shared_ptr<const ServiceSet> shape_;
  HostId member_;
  absl::InlinedVector<TimePoint, 4> since_;
};

// It never changes: a change of the member makes a new set. So readers need no copy.
using SharedServices = std::shared_ptr<const PackedServices>;

// How many instances each service has, by ServiceStatus.
using ServiceCounts = std::map<std::string, std::array<size_t, 4>>;

// Why an instance needs attention. An instance in a crash loop can also be broken.
enum class Problem : uint8_t { kBroken, kLost, kCrashLoop };
inline constexpr std::array kProblemNames = {"broken", "lost", "crash_loop"};

struct ServiceChange {
  ServiceInstance instance;
  std::optional<ServiceStatus> before;
  bool is_only_condition = false;  // the event is kInstanceChanged instead of a service.* event
};

// A server that balancers should go on using, although its member is missing.
struct KeptServer {
  ServiceInstance instance;  // as it was when it was up
  std::string member_name;
  Address member_address;
  bool has_accepted = false;  // a connection; false: it is being asked for the first time
  std::string member_zone = {};
};

// The services of the cluster. The member implements it; tests use a fake. Use it only on the
// loop's thread.
class ServiceDirectory {
 public:
  static constexpr size_t kPerHostMax = 64;

  virtual ~ServiceDirectory() = default;

  // The services of each member that has any, by member id. See Listing for those that are down.
  virtual std::vector<SharedServices> all() const = 0;
  // Null or empty if this member has none.
  virtual SharedServices of(const HostId& member) const = 0;
  virtual const ServiceCounts& counts() const = 0;  // of all()
  // all(), and for each failed member another set with the instances that all() no longer has.
  virtual std::vector<SharedServices> all_with_lost() const { return all(); }
  // The services of all_with_lost() that have a problem, with counts by Problem.
  virtual ServiceCounts problems() const { return {}; }
  // The services that were recently retired on this host, and have not been up since.
  virtual std::vector<std::string> retired() const { return {}; }
  // Declares that a service is no longer expected to run. kFailedPrecondition: an instance is up.
  virtual absl::Status Retire(const std::string& name) = 0;
  // By member id.
  virtual std::vector<KeptServer> kept() const = 0;
  // Rises with each change of all() or kept(), also if a member failed.
  virtual uint64_t version() const = 0;

  // A service of this host, as a program or a user describes it.
  struct Order : ServiceAttributes {
    Order() = default;
    explicit Order(const ServiceKey& key) : name(key.name), port(key.port) { ip = key.ip; }

    std::string name;
    uint16_t port = 0;
    wire::Tags tags;
    ServiceStatus status = ServiceStatus::kUp;  // without a check
    std::string reason;                         // of kDown
    bool is_configured = false;                 // it is a [[service]]
    bool is_held = false;  // set by FindOrder(): a process holds it, or is expected to reconnect
    Duration deregister_after;  // it is removed once it has been down this long; zero: never
    // Its holder announces a planned stop, so any other disconnect is a crash.
    bool announces_stop = false;
    // For one Put(): its holder registers it only because it has not come up in its start period.
    bool is_overdue = false;
    bool awaits_check = false;  // set by FindOrder(): it drains until a check after its maintenance

    ServiceKey key() const { return {name, port, ip}; }
    ServiceInstance ToInstance(TimePoint since, const HostId& member = {}) const {
      return {name, port, status, reason, since, tags, member, ip, weight};
    }
  };
  // The last order for a service of this host. Nullopt: there is no such service, or it was
  // released.
  virtual std::optional<Order> FindOrder(const ServiceKey& key) const = 0;
  // The services of this host with this name and port, whatever their address. Port 0: any.
  virtual std::vector<ServiceKey> FindKeys(const std::string& name, uint16_t port) const = 0;

  // The health checks of the selected local instances, with the output that a local reader may see.
  virtual std::vector<CheckReport> ReportChecks(const CheckQuery& query) const = 0;
  // The holder of an instance names the check that it runs itself. `failure` has a reason if that
  // check is failing. kNotFound: no process holds this instance.
  virtual absl::Status NoteCheck(const ServiceKey& key, const std::string& check,
                                 const CheckFailure& failure) = 0;

  // How many services count towards kPerHostMax.
  virtual size_t CountOwn() const = 0;

  // 0: no connection holds the service.
  using Holder = uint64_t;

  // Registers a service or changes it. With a holder, it lives until Release(). Without one, a held
  // service keeps its holder, and any other is kept until Remove(), also across restarts.
  // kInvalidArgument: a value is wrong. kAlreadyExists: another connection holds the service, or it
  // is in the config file. kFailedPrecondition: 64 services are there already.
  virtual absl::Status Put(const Order& order, Holder holder) = 0;
  // The connection has ended, so the program has, too. Does nothing if the service has another
  // holder now.
  virtual void Release(const ServiceKey& key, Holder holder) = 0;
  // kNotFound: this host has no such service. kFailedPrecondition: it is in the config file.
  virtual absl::Status Remove(const ServiceKey& key) = 0;

  struct MaintenanceOrder {
    std::string reason;
    // The caller has the right `operate`. Otherwise it ends if the service becomes a [[service]].
    bool is_by_operator = true;
  };
  // With an order, the service is draining whenever it would be up. That lasts until a call without
  // one, or Remove(). kNotFound: this host has no such service.
  virtual absl::Status SetMaintenance(const ServiceKey& key,
                                      const std::optional<MaintenanceOrder>& order) = 0;
  // The same for all services, also later ones. It is independent of SetMaintenance().
  virtual absl::Status SetMaintenanceOfAll(const std::optional<std::string>& reason) = 0;
  // Those of SetMaintenance(), even if their programs are gone.
  virtual std::vector<ServiceKey> KeysInMaintenance() const = 0;
};

}  // namespace muster::model
