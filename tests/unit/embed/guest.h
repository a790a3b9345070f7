#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "src/embed/include/muster.h"

namespace muster::embed {

struct FreeDeleter {
  void operator()(const void* result) const { muster_free(result); }
};
template <typename T>
using Owned = std::unique_ptr<const T, FreeDeleter>;

// Only a test that fails waits so long.
inline constexpr int kLongMs = 60'000;

// A member on a free port of 127.0.0.1.
class Guest {
 public:
  explicit Guest(const std::string& name, std::vector<std::string> settings = {}) {
    settings.insert(settings.end(), {"name=" + name, "bind=127.0.0.1:0"});
    std::vector<const char*> texts;
    texts.reserve(settings.size() + 1);
    for (const std::string& each : settings) texts.push_back(each.c_str());
    texts.push_back(nullptr);
    node_ = muster_open(texts.data(), &error);
    EXPECT_NE(node_, nullptr) << error.text;
    EXPECT_EQ(muster_ready(node_, kLongMs, &error), MUSTER_OK) << error.text;
  }
  Guest(const Guest&) = delete;
  Guest& operator=(const Guest&) = delete;
  ~Guest() { muster_close(node_); }

  muster_node* get() const { return node_; }
  std::string address() const {
    const Owned<muster_list> list(muster_members(node_, nullptr));
    for (size_t i = 0; i < list->count; ++i) {
      if (list->at[i]->is_self != 0) return list->at[i]->address;
    }
    return "";
  }
  // Null: it has not come.
  Owned<muster_event> SkipTo(std::string_view type) const {
    while (Owned<muster_event> event{muster_next(node_, kLongMs)}) {
      if (event->type == type) return event;
    }
    return nullptr;
  }

  muster_error error = {};

 private:
  muster_node* node_ = nullptr;
};

}  // namespace muster::embed
