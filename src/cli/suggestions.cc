#include "src/cli/suggestions.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/services.h"
#include "src/cli/command_line.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/terminal_text.h"
#include "src/model/names.h"

namespace muster::cli {
namespace {

// The fixed values of flags, keyed by the value's name in the flag's help text.
constexpr std::pair<std::string_view, const char*> kValues[] = {
    {"FORMAT", "table wide json jsonl name address"},
    {"KIND", "nginx haproxy prometheus hosts"},
    {"LEVEL", "debug info warning error"},
    {"LIST", "alive alive! suspect away failed leaving left"},
    {"MEMBERS", "all"},
    {"MODE", "on accept off"},
    {"ORDER", "status name address since rtt"},
    {"PROFILE", "local lan wan"},
    {"REACTION", "report exit"},
    {"SHELL", "bash zsh fish"},
    {"STATES", "up draining down"},
    {"STYLE", "text json"},
    {"WHEN", "auto always never"},
    {"WHO", "host token anyone"},
};

enum class Offer {
  kMembers,
  kOtherMembers,
  kServices,
  kServicePorts,
  kOwnServicePorts,
  kMemberTags,
  kServiceTags,
  kOwnerTags,  // of services with --service, else of members
  kOwnTagKeys,
  kConditions,
  kEventTypes,
  kEventNames,  // of retained events; the agent lists no others
  kEventKeys,
  kCursors,
  kRows,
};

// What to complete for each "COMMAND OPTION". A positional argument uses its OptionDef's name.
constexpr std::pair<std::string_view, Offer> kOffers[] = {
    {"members NAME-GLOB", Offer::kMembers},
    {"members --tag", Offer::kMemberTags},
    {"member NAME", Offer::kMembers},
    {"why NAME", Offer::kMembers},
    {"ping NAME", Offer::kOtherMembers},
    {"force-leave NAME", Offer::kOtherMembers},
    {"history NAME", Offer::kMembers},
    {"history NAME", Offer::kServices},
    {"wait --for", Offer::kConditions},
    {"agent --tag", Offer::kMemberTags},
    {"explain --tag", Offer::kMemberTags},
    {"config check --tag", Offer::kMemberTags},
    {"config show --tag", Offer::kMemberTags},
    {"tags set TAG", Offer::kMemberTags},
    {"tags rm KEY", Offer::kOwnTagKeys},
    {"services NAME-GLOB", Offer::kServices},
    {"services --member", Offer::kMembers},
    {"services --tag", Offer::kServiceTags},
    {"deregister NAME:PORT", Offer::kOwnServicePorts},
    {"maintenance NAME:PORT", Offer::kOwnServicePorts},
    {"run --service", Offer::kServicePorts},
    {"run --tag", Offer::kServiceTags},
    {"feed --service", Offer::kServices},
    {"feed --tag", Offer::kServiceTags},
    {"owner --service", Offer::kServices},
    {"owner --tag", Offer::kOwnerTags},
    {"events --type", Offer::kEventTypes},
    {"events --name", Offer::kMembers},
    {"events --name", Offer::kServices},
    {"events --name", Offer::kEventNames},
    {"events --cursor", Offer::kCursors},
    {"send NAME", Offer::kEventNames},
    {"send --key", Offer::kEventKeys},
    {"query --member", Offer::kMembers},
    {"query --tag", Offer::kMemberTags},
    {"retained NAME-GLOB", Offer::kEventNames},
    {"cursors list NAME-GLOB", Offer::kCursors},
    {"cursors remove NAME-GLOB", Offer::kCursors},
    {"presence purge NAME", Offer::kRows},
};

// Escapes `value` for a regular expression. Dots stay unescaped, because they match a dot anyway.
std::string AsRegex(std::string_view value) {
  std::string regex;
  for (const char c : value) {
    if (std::string_view("\\^$|?*+()[]{}").contains(c)) regex += '\\';
    regex += c;
  }
  return regex;
}

class Completer {
 public:
  explicit Completer(const Peek& peek) : peek_(peek) {}
  Suggestions Complete(const std::vector<std::string>& words);

 private:
  void Pass(const std::string& word);
  // Returns an empty result if the agent does not respond, and then skips all further requests.
  template <typename T>
  T Get(const char* path);
  void Add(const std::string& word, std::string_view help = "");
  void AddName(const std::string& name);
  void AddFlags();
  void AddCommands();
  void AddArguments();
  void AddValues(const OptionDef& def);
  void AddOffer(Offer offer, const OptionDef& def);
  void AddMembers(Offer offer, const OptionDef& def);
  void AddServices(Offer offer, const OptionDef& def);
  void AddTags(const api::StringMap& tags, const OptionDef& def);
  void AddConditions(const OptionDef& def);
  // Treats the first `length` bytes of the last word as a fixed prefix, and completes the rest.
  void Keep(size_t length) {
    kept_ += last_.substr(0, length);
    last_.erase(0, length);
  }

  const Peek& peek_;
  bool is_agent_silent_ = false;
  GlobalOptions unused_;
  std::vector<OptionDef> flags_ = GlobalDefs(&unused_);  // the flags of `command_`, then the global
  const std::vector<CommandDef> commands_ = CommandDefs();

  // The state after parsing all words but the last.
  std::string named_;                         // the command so far, such as "keys" or "keys list"
  const CommandDef* command_ = nullptr;       // null until the command name is complete
  const OptionDef* flag_ = nullptr;           // the flag whose value is expected next, if any
  bool has_no_more_flags_ = false;            // after "--"
  std::map<std::string, std::string> given_;  // values, by flag
  std::vector<std::string> arguments_;

  std::string kept_;
  std::string last_;
  std::set<std::string> added_;
  Suggestions result_;
};

void Completer::Pass(const std::string& word) {
  if (flag_ != nullptr) {
    if (word == "=") return;  // bash splits "--flag=value" into three words in COMP_WORDS
    given_[std::exchange(flag_, nullptr)->flag()] = word;
  } else if (word == "--") {
    has_no_more_flags_ = true;
  } else if (word.starts_with('-') && !has_no_more_flags_) {
    const size_t equals = word.find('=');
    const OptionDef* const flag = FlagIn(flags_, word.substr(0, equals));
    if (flag == nullptr || flag->value.empty()) return;
    if (equals == std::string::npos) {
      flag_ = flag;
    } else {
      given_[flag->flag()] = word.substr(equals + 1);
    }
  } else if (command_ != nullptr) {
    arguments_.push_back(word);
  } else if (!named_.empty() || word != "help") {
    named_ += (named_.empty() ? "" : " ") + word;
    const auto it = std::find_if(commands_.begin(), commands_.end(),
                                 [this](const CommandDef& def) { return def.text.name == named_; });
    if (it == commands_.end()) return;
    command_ = &*it;
    flags_.insert(flags_.begin(), it->options.begin(), it->options.end());
    std::erase_if(flags_, std::mem_fn(&OptionDef::is_positional));
  }
}

template <typename T>
T Completer::Get(const char* path) {
  if (is_agent_silent_) return T();
  const std::string body = peek_(given_["--agent"], given_["--token-file"], path);
  is_agent_silent_ = body.empty();
  return api::ReadAnswer<T>(body).value_or(T());
}

// The description is the help text up to its first semicolon.
void Completer::Add(const std::string& word, std::string_view help) {
  if (!word.starts_with(last_) || !added_.insert(word).second) return;
  result_.found.push_back({kept_ + word, std::string(help.substr(0, help.find(';')))});
}

// Other members choose these names, so skip any that the shell would treat as a flag, a home
// directory or several lines.
void Completer::AddName(const std::string& name) {
  if (name.find_first_of("-~") != 0 && !name.empty() && TerminalSafe(name) == name) Add(name);
}

void Completer::AddFlags() {
  for (const OptionDef& def : flags_) Add(def.flag(), def.help);
  Add("--help", "show the help text");
}

void Completer::AddCommands() {
  for (const CommandDef& def : commands_) {
    if (def.group() == named_) {
      Add(def.word(), def.text.summary);
    } else if (named_.empty()) {
      Add(def.group(), "has subcommands");
    }
  }
}

void Completer::AddArguments() {
  if (command_->program != nullptr && has_no_more_flags_) return;
  if (named_ == "man" && arguments_.size() < 2) {
    named_ = arguments_.empty() ? "" : arguments_[0];
    return AddCommands();
  }
  size_t before = arguments_.size();
  for (const OptionDef& def : command_->options) {
    if (!def.is_positional() || (!def.is_list() && before-- > 0)) continue;
    AddValues(def);
    if (def.flags == "FILE" || !result_.takes_file) return;
    break;
  }
  if (result_.found.empty() && last_.empty() && !has_no_more_flags_) AddFlags();
}

void Completer::AddValues(const OptionDef& def) {
  const std::string& value_name = def.is_positional() ? def.flags : def.value;
  if (value_name == "LIST" || value_name == "STATES" || value_name == "TYPE") {
    Keep(last_.rfind(',') + 1);  // npos + 1 is 0
  }
  for (const auto& [name, values] : kValues) {
    if (name != value_name) continue;
    result_.takes_file = name == "KIND";  // KIND can also be a template file
    for (const absl::string_view value : absl::StrSplit(values, ' ')) Add(std::string(value));
  }
  for (const auto& [place, offer] : kOffers) {
    if (place != absl::StrCat(named_, " ", def.flag())) continue;
    result_.takes_file = false;
    AddOffer(offer, def);
  }
}

void Completer::AddOffer(Offer offer, const OptionDef& def) {
  switch (offer) {
    case Offer::kMembers:
    case Offer::kOtherMembers:
    case Offer::kMemberTags:
    case Offer::kOwnTagKeys:
      return AddMembers(offer, def);
    case Offer::kServices:
    case Offer::kServicePorts:
    case Offer::kOwnServicePorts:
    case Offer::kServiceTags:
      return AddServices(offer, def);
    case Offer::kOwnerTags:
      return AddOffer(given_.contains("--service") ? Offer::kServiceTags : Offer::kMemberTags, def);
    case Offer::kConditions:
      return AddConditions(def);
    case Offer::kEventTypes:
      for (const model::EventType& type : model::kEventTypes) {
        if (type.in_agent) Add(type.name);
      }
      return;
    case Offer::kEventNames:
    case Offer::kEventKeys:
      for (const api::UserEventAnswer& event : Get<api::RetainedAnswer>("/v1/retained").events) {
        if (offer == Offer::kEventNames) {
          AddName(event.name.value_or(""));
        } else if (arguments_.empty() || arguments_[0] == event.name.value_or("")) {
          AddName(event.key.value_or(""));
        }
      }
      return;
    case Offer::kCursors:
      for (const auto& each : Get<api::CursorsAnswer>("/v1/cursors").cursors) AddName(each.name);
      return;
    case Offer::kRows:
      for (const auto& row : Get<api::PresenceAnswer>("/v1/presence").rows) AddName(row.name);
      return;
  }
}

void Completer::AddMembers(Offer offer, const OptionDef& def) {
  for (const Member& member : Get<Members>(kMembersPath).members) {
    if (offer == Offer::kMemberTags) {
      AddTags(member.tags, def);
    } else if (offer == Offer::kOwnTagKeys) {
      for (const auto& [key, value] : member.self ? member.tags : api::StringMap()) AddName(key);
    } else if (offer == Offer::kMembers || !member.self) {
      AddName(member.name);
    }
  }
}

void Completer::AddServices(Offer offer, const OptionDef& def) {
  const bool is_own = offer == Offer::kOwnServicePorts;
  const std::string self = is_own ? Get<api::StatusAnswer>(kStatusPath).id : "";
  for (const api::ServiceAnswer& each : Get<api::ServicesAnswer>(kServicesPath).services) {
    if (offer == Offer::kServiceTags) {
      AddTags(each.tags, def);
    } else if (offer == Offer::kServices) {
      AddName(each.service);
    } else if (!is_own || each.member.id == self) {
      AddName(absl::StrCat(each.service, ":", each.address.substr(each.address.rfind(':') + 1)));
    }
  }
}

// Completes the key first ("role="), and then the value ("role=web").
void Completer::AddTags(const api::StringMap& tags, const OptionDef& def) {
  const bool has_key = last_.contains('=');
  for (const auto& [key, value] : tags) {
    const std::string written = def.value == "K=REGEX" ? AsRegex(value) : value;
    AddName(absl::StrCat(key, "=", has_key ? written : ""));
  }
}

void Completer::AddConditions(const OptionDef& def) {
  const std::string kind = last_.substr(0, last_.find('=') + 1);
  if (kind == "service=") {
    Keep(kind.size());
    for (const api::ServiceAnswer& each : Get<api::ServicesAnswer>(kServicesPath).services) {
      AddName(each.service + ">=");
    }
  } else if (kind == "alive=" || kind == "failed=" || kind == "left=") {
    Keep(kind.size());
    AddMembers(Offer::kMembers, def);
  } else {
    for (const char* word : {"count>=", "service=", "alive=", "failed=", "left=", "agree"}) {
      Add(word);
    }
  }
}

Suggestions Completer::Complete(const std::vector<std::string>& words) {
  for (auto it = words.begin(); it + 1 != words.end(); ++it) Pass(*it);
  last_ = flag_ != nullptr && words.back() == "=" ? "" : words.back();
  const size_t equals = last_.find('=');
  if (flag_ != nullptr) {
    AddValues(*flag_);
  } else if (last_.starts_with('-') && !has_no_more_flags_) {
    const OptionDef* const flag =
        equals == std::string::npos ? nullptr : FlagIn(flags_, last_.substr(0, equals));
    if (flag != nullptr) {
      Keep(equals + 1);
      AddValues(*flag);
    } else {
      AddFlags();
    }
  } else if (command_ == nullptr) {
    AddCommands();
  } else {
    AddArguments();
  }
  return std::move(result_);
}

}  // namespace

Suggestions Suggest(const std::vector<std::string>& words, const Peek& peek) {
  return Completer(peek).Complete(words);
}

}  // namespace muster::cli
