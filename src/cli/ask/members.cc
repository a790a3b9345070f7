#include <algorithm>
#include <functional>
#include <map>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/filter_warnings.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"
#include "src/cli/show/watch_screen.h"
#include "src/model/names.h"

namespace muster::cli {
namespace {

struct MembersOptions {
  std::string glob;               // NAME-GLOB; empty: all
  std::string status;             // --status alive,failed; empty: all
  std::vector<std::string> tags;  // --tag k=regex; all must match
  std::string sort;               // --sort; empty: status, then name
  bool count = false;
  std::optional<int64_t> expect;
  bool watch = false;
  std::optional<Duration> wait_agree;
};

using model::kMemberStatuses;

// kProblems has no --sort value: failed members come first, then suspect ones.
enum class Order { kStatus, kName, kAddress, kSince, kRtt, kProblems };

// The order for a --sort value. Empty means by status, then by name: members with problems are then
// next to the summary. kUsage for an unknown value.
Result<Order> ReadOrder(const std::string& text) {
  static const std::vector<std::string> kNames = {"status", "name", "address", "since", "rtt"};
  if (text.empty()) return Order::kStatus;
  const auto it = std::find(kNames.begin(), kNames.end(), text);
  if (it != kNames.end()) return static_cast<Order>(it - kNames.begin());
  return BadValue("--sort", text, DidYouMean(text, kNames),
                  "use one of " + absl::StrJoin(kNames, ", "));
}

// The position of a status in the table. An unknown status comes last.
ptrdiff_t RankOfStatus(const std::string& status, Order order) {
  // In --watch, the last rows can be cut off.
  if (order == Order::kProblems && status == "failed") return -2;
  if (order == Order::kProblems && status == "suspect") return -1;
  return std::find(std::begin(kMemberStatuses), std::end(kMemberStatuses), status) -
         kMemberStatuses;
}

bool MemberLess(Order order, const Member& a, const Member& b) {
  switch (order) {
    case Order::kStatus:
    case Order::kProblems: {
      const ptrdiff_t rank_a = RankOfStatus(a.status, order);
      const ptrdiff_t rank_b = RankOfStatus(b.status, order);
      if (rank_a != rank_b) return rank_a < rank_b;
      break;
    }
    case Order::kName:
      break;
    case Order::kAddress:
      if (a.address != b.address) return NaturalLess(a.address, b.address);
      break;
    case Order::kSince:
      // The latest change first. The texts of times sort as times do.
      if (a.since != b.since) return a.since > b.since;
      break;
    case Order::kRtt:
      if (a.rtt_ms.has_value() != b.rtt_ms.has_value()) return a.rtt_ms.has_value();
      if (a.rtt_ms != b.rtt_ms) return a.rtt_ms < b.rtt_ms;
      break;
  }
  return a.name != b.name ? NaturalLess(a.name, b.name) : a.id < b.id;
}

// The members in this order, then by name and id.
std::vector<Member> Sorted(std::vector<Member> rows, Order order) {
  std::sort(rows.begin(), rows.end(),
            [order](const Member& a, const Member& b) { return MemberLess(order, a, b); });
  return rows;
}

// "3 members: 2 alive, 1 failed     * this agent"
std::string SummaryOf(const Members& answer) {
  const std::vector<Member>& rows = answer.members;
  std::string text = CountByStatus(rows, "member", kMemberStatuses);
  if (answer.not_back > 0) text += "; " + std::to_string(*answer.not_back) + " not back yet";
  const bool has_self = std::any_of(rows.begin(), rows.end(), std::mem_fn(&Member::self));
  return text + (has_self ? "     * this agent" : "");
}

Table TableOf(const Context& context, std::span<const Member> rows) {
  const bool wide = context.output.is_wide();
  const bool has_notes =
      std::any_of(rows.begin(), rows.end(), [](const Member& row) { return !row.notes.empty(); });
  Table table = {"NAME",
                 "STATUS",
                 "ADDRESS",
                 "SINCE",
                 "RTT",
                 {"HEALTH", wide},
                 {"INCARNATION", wide},
                 {"ID", wide},
                 {"VERSION", wide},
                 {"NOTES", has_notes},
                 "TAGS"};
  for (const Member& row : rows) {
    table.AddRow({row.name + (row.self ? " *" : ""),
                  {FormatStatus(row), PaintOfStatus(row.status)},
                  row.address,
                  FormatSince(row.since, context.clock.UnixMicros()),
                  FormatRtt(row),
                  std::to_string(row.health),
                  row.incarnation,
                  row.id,
                  FormatVersion(row),
                  {absl::StrJoin(row.notes, ", "), Paint::kWarning},
                  FormatTags(row.tags)});
  }
  return table;
}

// `body`, a members answer, with `rows` for its members.
std::string WithMembers(const std::string& body, const std::vector<Member>& rows) {
  absl::StatusOr<api::Json> json = api::ParseJson(body);
  if (!json.ok() || !json->is_object()) return body;
  api::Json members = api::Json::array();
  for (const Member& row : rows) members.push_back(api::ParseJson(row.json).value_or(api::Json()));
  (*json)[api::KeyOf(&Members::members)] = std::move(members);
  return api::DumpJson(*json);
}

void PrintMembers(Context& context, const MembersOptions& options, const Answer<Members>& answer) {
  Output& output = context.output;
  if (options.count) return output.DataLine(std::to_string(answer.members.size()));
  const std::vector<Member> rows = Sorted(answer.members, *ReadOrder(options.sort));
  const bool sorts_json = output.format() == Format::kJson && !options.sort.empty();
  PrintList(
      output, sorts_json ? WithMembers(answer.body, rows) : answer.body, rows, &Member::name, [&] {
        output.Data(TableOf(context, rows).Render(output, SummaryOf(answer), Table::Fit::kList));
      });
}

// What makes two answers about one member different facts.
std::string Facts(const Member& member) {
  std::string facts = member.name + '\n' + member.address + '\n' + member.status + '\n' +
                      member.incarnation + '\n' + (member.self ? "self" : "");
  for (const auto& [key, value] : member.tags) facts += '\n' + key + '=' + value;
  return facts;
}

// What `now` has that `before` has not: each member that is new or differs in more than
// measurements (round trip, health); then those no longer listed, with "gone": true in their JSON.
std::vector<Member> ChangedMembers(const Members& before, const Members& now) {
  std::vector<Member> changed;
  std::map<std::string, std::string> known;
  for (const Member& member : before.members) known[member.id] = Facts(member);
  for (const Member& member : now.members) {
    const auto old = known.extract(member.id);
    if (!old || old.mapped() != Facts(member)) changed.push_back(member);
  }
  for (const Member& member : before.members) {
    if (!known.contains(member.id)) continue;
    api::Json json = api::ParseJson(member.json).value_or(api::Json::object());
    json["gone"] = true;
    changed.emplace_back(member).json = api::DumpJson(json);
  }
  return changed;
}

// Prints the difference between `before`, which was printed last, and `now`.
void PrintMembersChange(Context& context, const MembersOptions& options, const Members& before,
                        const Answer<Members>& now) {
  Output& output = context.output;
  const std::vector<Member> changed = ChangedMembers(before, now);
  if (changed.empty() || (options.count && before.members.size() == now.members.size())) return;
  if (!options.count && (output.format() == Format::kJsonl || output.format() == Format::kName)) {
    return PrintList(output, "", changed, &Member::name, nullptr);
  }
  if (!options.count && output.is_table()) output.Data("\n");
  PrintMembers(context, options, now);
}

// Prints the list now and at every change, until the user or --timeout stops it.
Outcome WatchMembers(Context& context, const MembersOptions& options, const std::string& path) {
  Output& output = context.output;
  if (options.count || !output.is_table() || !output.is_terminal()) {
    return WatchInLines<Members>(context, path, [&](const auto& now, const Members* before) {
      if (before == nullptr) return PrintMembers(context, options, now);
      PrintMembersChange(context, options, *before, now);
    });
  }
  const Order order = options.sort.empty() ? Order::kProblems : *ReadOrder(options.sort);
  return WatchOnTerminal<Members>(context, path, [&](const Members& now) {
    const auto table = [&, rows = Sorted(now.members, order)](size_t shown) {
      return TableOf(context, std::span(rows).first(shown)).Render(output, "", Table::Fit::kScreen);
    };
    return WatchScreen{SummaryOf(now), "member", now.members.size(), table};
  });
}

// The count is that of all rows. `muster wait` counts only the members that are up.
void NoteWhoIsUp(Output& output, const Members& members) {
  const auto up = std::count_if(members.members.begin(), members.members.end(),
                                [](const Member& member) { return IsUp(member.status); });
  if (up == std::ssize(members.members)) return;
  output.Talk("note: this count includes members that are not up (" + std::to_string(up) +
              " up); to count as 'muster wait' does, add --status alive,suspect");
}

std::optional<Failure> CheckMembers(const MembersOptions& options) {
  if (const Result<Order> order = ReadOrder(options.sort); !order.ok()) return order.failure();
  if (options.watch && options.expect) {
    return Failure{errors::kBadUsage, "--watch and --expect cannot be used together",
                   "--watch runs until it is stopped, and --expect checks one list",
                   "muster wait --for 'count>=" + std::to_string(*options.expect) + "'"};
  }
  return std::nullopt;
}

// `muster wait` counts all members that are up, so it cannot wait for a filtered list.
std::string RemedyForMemberCount(const MembersOptions& options, int64_t found) {
  const bool counts_up =
      options.status.empty() || options.status == "alive" || options.status == "alive,suspect";
  if (!counts_up || !options.glob.empty() || !options.tags.empty()) return "muster history";
  return absl::StrCat("muster wait --for 'count",
                      found < *options.expect ? ">=" : "==", *options.expect, "' --timeout 30s");
}

Outcome RunMembers(Context& context, const MembersOptions& options) {
  WarnOfFilters(context.output, filters::Names::kMembers, options.glob, options.tags);
  if (options.wait_agree) {
    const auto agreed = WaitForAgreement(context, *options.wait_agree);
    if (!agreed.ok()) return agreed.failure();
  }
  // The agent filters, so that its JSON can be printed unchanged.
  const std::string path =
      WithQuery(kMembersPath, {{"name", options.glob}, {"status", options.status}}, options.tags);
  if (options.watch) return WatchMembers(context, options, path);

  const auto members = Ask<Members>(context, "GET", path);
  if (!members.ok()) return members.failure();
  PrintMembers(context, options, *members);
  if ((options.count || options.expect) && options.status.empty()) {
    NoteWhoIsUp(context.output, *members);
  }
  const int64_t rows = std::ssize(members->members);
  if (rows == 0) NoteIfVerb(context.output, "members", options.glob);
  if (options.expect.value_or(rows) == rows) return ExitCode::kOk;
  return Failure{errors::kNotAsExpected,
                 absl::StrCat("expected ", Counted(*options.expect, "member"), ", found ", rows),
                 "", RemedyForMemberCount(options, rows)};
}

const CommandText kMembersText = {"members", "[NAME-GLOB]", "list the members and their status",
                                  R"(  muster members                             list all members
  muster members 'web-*' --status alive      filter by name and status
  muster members --tag 'role=web|db' -o name
  muster members --status alive --expect 5   exit code 3 unless exactly five members are alive
  muster members --watch                     keep the list on the screen
)",
                                  R"(Members that have failed or left stay in the list for 24 hours.

--watch runs until you interrupt it, or until --timeout (exit code 4). On a terminal, it redraws the
table every second with failed members first, and truncates the table to fit the window. Otherwise
it prints all members once, and then prints the following at each change:
  -o table, wide   the complete table
  -o json          the complete list
  -o jsonl         the members that changed; a member that was removed has "gone": true
  -o name          the names of the members that changed
)"};

}  // namespace

CommandDef MembersCommand() {
  const auto values = std::make_shared<MembersOptions>();
  return {
      kMembersText,
      values,
      {{"NAME-GLOB", "", "", &values->glob},
       AddingUp(
           {"--status", "LIST",
            "only members with this status: alive (includes suspect), alive! (without suspect), "
            "suspect, away, failed, leaving or left; separate several with commas",
            &values->status}),
       {"--tag", "K=REGEX",
        "only members whose tag K fully matches REGEX; K!=REGEX and !K exclude; if repeated, all "
        "must match",
        &values->tags},
       {"--sort", "ORDER", "status (default), name, address, since (latest first) or rtt",
        &values->sort},
       {"--count", "", "print only the number of members", &values->count},
       {"--expect", "N", "exit code 3 unless exactly N members are listed",
        CountSetter(&values->expect)},
       {"-w,--watch", "", "keep running, and print every change", &values->watch},
       {"--wait-agree", "DURATION",
        "first wait until all peers have the same list; exit code 4 if this takes longer",
        SpanSetter(&values->wait_agree)}},
      RunMembers,
      CheckMembers};
}

}  // namespace muster::cli
