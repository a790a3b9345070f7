#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

#include "src/api/context/lazy_answer.h"

namespace muster::api {

// The requests about queries that are open, and what has become of earlier ones. Their exchanges
// own them.
struct OpenQueries {
  size_t size() const { return of_users.size() + of_status.size() + programs.size(); }
  void ForEach(void (LazyAnswer::*action)()) const {
    for (const LazyAnswer::List* list : {&of_users, &of_status, &programs}) {
      for (LazyAnswer* answer : *list) (answer->*action)();
    }
  }

  LazyAnswer::List of_users;   // POST /v1/queries
  LazyAnswer::List of_status;  // GET /v1/status/all
  LazyAnswer::List programs;   // GET /v1/queries

  // Of POST /v1/queries, in this run.
  uint64_t asked = 0;
  uint64_t refused = 0;                          // too many were open
  std::map<std::string_view, uint64_t> results;  // by the words of schema/queries.h
};

}  // namespace muster::api
