#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/routes.h"
#include "src/store/datastore/error_codes.h"

// Lists and removes rows of the datastore.

namespace muster::api {
namespace {

// Below the default --timeout of the commands (10 s), above PresenceStore::kOperationBudget (5 s).
constexpr Duration kStoreFor = Duration::Seconds(9);

// Every failure of the datastore is 503: the request itself was right.
Reply StoreError(const Error& error) {
  return MakeError(error.WithKind(absl::StatusCode::kUnavailable));
}

using Rows = std::vector<store::PresenceRow>;

// Reads the rows for `then`. The client gets an error if it has no answer after kStoreFor.
Outcome WithRows(Context& context, Call& call, std::function<Outcome(Rows rows)> then) {
  Presence* const presence = context.backend.presence();
  if (presence == nullptr || presence->status().state == store::PresenceStatus::State::kOff) {
    return MakeError(Error(errors::kNoDatastore, "this agent has no datastore",
                           "start it with --datastore URL, such as --datastore redis://HOST, or "
                           "set datastore in its config file"));
  }
  if (context.presence_calls >= context.limits.presence_calls_max) {
    return MakeError(Error(
        errors::kBusy,
        absl::StrCat(context.presence_calls, " requests are already waiting for the datastore"),
        "try again when one of them has finished"));
  }
  call.CountIn(&context.presence_calls);
  call.SetDeadline(kStoreFor, [] {
    return StoreError(
        Error(errors::kDatastoreSilent,
              absl::StrCat("the datastore did not respond within ", kStoreFor.seconds(), " s"),
              "check the state of the datastore with 'muster status'"));
  });
  presence->List(call.Later([then = std::move(then)](absl::StatusOr<Rows> rows) {
    return rows.ok() ? then(*std::move(rows)) : StoreError(Error::Of(rows.status()));
  }));
  return kLater;
}

Reply NoRow(const std::string& message) {
  return MakeError(
      Error(errors::kNoSuchRow, message, "list the records with 'muster presence list'"));
}

// Removes rows one after the other, so that a long list does not fill the store's queue.
Outcome Purge(const Backend& backend, Call& call, Rows rows, PurgeAnswer answer) {
  if (rows.empty()) {
    if (answer.removed > 0) return MakeReply(std::move(answer));
    return NoRow(absl::StrCat("the datastore record of '", call.subject().substr(0, 200),
                              "' no longer exists, or was replaced by a newer one"));
  }
  const store::PresenceRecord record = rows.front().record;
  rows.erase(rows.begin());
  auto then = [&backend, &call, record, rest = std::move(rows),
               done = std::move(answer)](const absl::StatusOr<bool>& removed) mutable -> Outcome {
    if (!removed.ok()) {
      const std::string before =
          done.removed == 0   ? ""
          : done.removed == 1 ? "removed 1 record, then failed"
                              : absl::StrCat("removed ", done.removed, " records, then failed");
      return StoreError(Error::Of(removed.status()).At(before));
    }
    if (*removed) {
      ++done.removed;
      done.rows.push_back(
          {Refer(record.name, record.id, record.address), StatusInView(backend, record.id), {}});
    }
    return Purge(backend, call, std::move(rest), std::move(done));
  };
  backend.presence()->Purge(record.id, record.incarnation, call.Later(std::move(then)));
  return kLater;
}

}  // namespace

Outcome ListPresence(Context& context, Call& call) {
  const Backend& backend = context.backend;
  return WithRows(context, call, [&](Rows rows) {
    const auto shape = [&backend](const store::PresenceRow& row) { return RowShape(backend, row); };
    return call.List(std::move(rows), shape, PresenceAnswer{StoreShape(backend), {}},
                     &PresenceAnswer::rows);
  });
}

Outcome PurgePresence(Context& context, Call& call) {
  return WithRows(context, call, [&](Rows rows) -> Outcome {
    const std::string& text = call.subject();  // name or host id
    const std::optional<HostId> id = HostId::FromHex(text);
    std::erase_if(rows,
                  [&](const auto& row) { return row.record.name != text && row.record.id != id; });
    if (!rows.empty()) return Purge(context.backend, call, std::move(rows), {});
    return NoRow(absl::StrCat("the datastore has no record for '", text.substr(0, 200), "'"));
  });
}

}  // namespace muster::api
