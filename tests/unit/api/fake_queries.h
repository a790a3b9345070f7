#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/api/offer/queries.h"

namespace muster::api {

// Keeps all that it gets. The test calls the listeners and the takers.
class FakeQueries : public Queries {
 public:
  struct Asked {
    core::asking::Query query;
    Listener listener;
    std::weak_ptr<void> handle;
  };
  struct Taker {
    struct {
      NameFilter filter;
      bool Matches(std::string_view text) const { return filter(text); }
    } name;
    std::function<void(const Incoming&)> take;
    std::weak_ptr<void> handle;
  };

  std::optional<MemberSummary> ReadSummary(std::string_view data) const override {
    const auto found = summaries.find(std::string(data));
    return found == summaries.end() ? std::nullopt : std::optional(found->second);
  }
  std::string WriteCheckQuery(const model::CheckQuery& query) const override {
    return query.service + (query.may_operate ? " with output" : "");
  }
  std::optional<std::vector<model::CheckReport>> ReadCheckReports(
      std::string_view data) const override {
    const auto found = check_reports.find(std::string(data));
    return found == check_reports.end() ? std::nullopt : std::optional(found->second);
  }
  absl::StatusOr<Handle> Ask(core::asking::Query query, Listener listener) override {
    if (!refusal.ok()) return refusal;
    Handle handle = std::make_shared<int>();
    asked.push_back({std::move(query), std::move(listener), handle});
    return handle;
  }
  Handle Serve(NameFilter name, std::function<void(const Incoming&)> take) override {
    Handle handle = std::make_shared<int>();
    takers.push_back({{std::move(name)}, std::move(take), handle});
    return handle;
  }
  bool Answer(uint64_t id, core::QueryResult result) override {
    if (waiting.erase(id) == 0) return false;
    answers[id] = std::move(result);
    return true;
  }
  Stats stats() const override { return counts; }

  // Gives a query to the newest taker.
  void Arrive(const Incoming& query) {
    waiting.insert(query.id);
    takers.back().take(query);
  }

  std::map<std::string, MemberSummary> summaries;  // by the data of an answer
  std::map<std::string, std::vector<model::CheckReport>> check_reports;
  absl::Status refusal;
  std::deque<Asked> asked;
  std::deque<Taker> takers;
  std::set<uint64_t> waiting;
  std::map<uint64_t, core::QueryResult> answers;
  Stats counts;
};

}  // namespace muster::api
