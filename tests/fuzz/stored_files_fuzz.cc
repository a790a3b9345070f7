// The small files of the data directory. The first line of the input names the file, and the rest
// is its content.

#include <uv.h>

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/agent/events/cluster_files.h"
#include "src/agent/handlers/handler_tries.h"
#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/base/hash.h"
#include "src/member/common/host_lines.h"
#include "src/member/keys/key_settings.h"
#include "src/member/services/service_file.h"
#include "src/wire/attributes.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/named_input.h"
#include "tests/testing/temp_folder.h"

namespace muster::member {
namespace {

const TempFolder& Folder() {
  static const TempFolder stored;
  return stored;
}

// A file in Folder() that exists as long as this object.
struct StoredFile {
  StoredFile(const std::string& name, std::string_view text)
      : path(Folder().Write(name, std::string(text))) {}
  ~StoredFile() { std::filesystem::remove(path); }
  const std::string path;
};

void CheckIsDamaged(const absl::Status& status) {
  const Error error = Error::Of(status);
  MUSTER_CHECK(error.Is(errors::kDamaged) && !error.remedy.empty());
}

// Each accepted entry must keep valid JSON text, because the next save parses that text again to
// preserve unknown fields.
void TryServices(const NamedInput& input) {
  const StoredFile file(input.name, input.text);
  const absl::StatusOr<SavedServices> saved = ReadServices(Folder().path());
  if (!saved.ok()) return CheckIsDamaged(saved.status());
  for (const SavedServices::Entry& entry : saved->services) {
    MUSTER_CHECK(model::ParseJson(entry.json).ok());
  }
}

void TryMaintenance(const NamedInput& input) {
  const StoredFile file(input.name, input.text);
  const absl::StatusOr<Maintenance::State> state = ReadMaintenance(Folder().path());
  if (!state.ok()) return CheckIsDamaged(state.status());
  MUSTER_CHECK(state->of_all.value_or("").size() <= Maintenance::kReasonMax);
  for (const auto& [key, request] : state->services) {
    MUSTER_CHECK(request.reason.size() <= Maintenance::kReasonMax);
  }
}

void TryServers(const NamedInput& input) {
  const StoredFile file(input.name, input.text);
  for (const model::KeptServer& server : ReadServers(Folder().path())) {
    MUSTER_CHECK(wire::IsValidName(server.member_name) && server.member_address.is_set());
    MUSTER_CHECK(server.instance.member.is_whole() && server.instance.port != 0);
  }
}

// The reader must ignore a change log that was written for another list, and any lines after the
// log's last "end".
void TryChanges(std::string_view text) {
  const std::string line = HostId{1, 2}.ToHex();
  const StoredFile list("list", line + "\n");
  const auto read = [&list](std::string_view base_line, std::string_view changes) {
    Digest digest;
    digest.Add(base_line);
    const StoredFile log("list.changes",
                         absl::StrCat("base ", absl::Hex(digest.value()), "\n").append(changes));
    const absl::StatusOr<SavedLines> saved = ReadHostLines(list.path, [](const std::string& each) {
      return HostId::FromHex(each).value_or(HostId());
    });
    MUSTER_CHECK(saved.ok());
    return saved->lines;
  };
  MUSTER_CHECK(read("another list", text) == std::vector{line});
  MUSTER_CHECK(read(line, text) == read(line, std::string(text) + "\nhost " + line + "\nunended"));
}

// No error reveals a key, and the accepted keys survive the next save.
void TryKeys(const NamedInput& input) {
  const StoredFile file(input.name, input.text);
  seal::KeyId replacement = 0;
  const absl::StatusOr<seal::KeyRing> ring = ReadKeyFile(file.path, false, &replacement);
  if (!ring.ok()) {
    const std::string message(ring.status().message());
    const std::vector<std::string> words =
        absl::StrSplit(std::string(input.text), absl::ByAnyChar(" \t\r\n"));
    for (const std::string& word : words) {
      MUSTER_CHECK(word.size() < seal::kKeyBytes || !message.contains(word));
    }
    return;
  }
  MUSTER_CHECK(!ring->empty() && ring->keys().size() <= seal::KeyRing::kKeysMax);
  MUSTER_CHECK(replacement == 0 || ring->Find(replacement) != nullptr);
  const absl::StatusOr<seal::KeyRing> again = seal::KeyRing::FromText(ring->ToText());
  MUSTER_CHECK(again.ok() && again->ToText() == ring->ToText());
}

void TryHandlerAttempts(const NamedInput& input) {
  const StoredFile file(input.name, input.text);
  {
    FolderWriter folder(uv_default_loop(), Folder().path());
    agent::HandlerTries attempts(uv_default_loop(), &folder);
    for (const auto& [cursor, record] : attempts.Load({"a", "b"})) {
      MUSTER_CHECK((cursor == "a" || cursor == "b") && record.count >= 0);
    }
  }
  uv_run(uv_default_loop(), UV_RUN_DEFAULT);  // frees the closed handles
}

// Returns the content, after checking that it survives the next save.
template <typename File>
File TryClusterFile(std::string_view text) {
  File file = model::ReadAnswer<File>(text).value_or(File());
  const std::string written = model::DumpJson(model::ToJson(file));
  const std::optional<File> again = model::ReadAnswer<File>(written);
  MUSTER_CHECK(again && model::DumpJson(model::ToJson(*again)) == written);
  return file;
}

void TryPendingChange(std::string_view text) {
  const auto change = TryClusterFile<agent::PendingChange>(text);
  model::ParseTime(change.since);
  const std::optional<Sequence> last = Sequence::FromString(change.last_old);
  MUSTER_CHECK(!last || Sequence::FromString(last->ToString()) == last);
}

void Try(const NamedInput& input) {
  if (input.name == "services.json" || input.name == "extended.json") TryServices(input);
  if (input.name == "maintenance.json") TryMaintenance(input);
  if (input.name == "servers.jsonl") TryServers(input);
  if (input.name == ".changes") TryChanges(input.text);
  if (input.name == "keys") TryKeys(input);
  if (input.name == "tries") TryHandlerAttempts(input);
  if (input.name == "cluster.json") TryPendingChange(input.text);
  if (input.name == "last-change.json") TryClusterFile<agent::LastChange>(input.text);
  if (input.name == "former-peers.json") TryClusterFile<agent::FormerCluster>(input.text);
}

}  // namespace
}  // namespace muster::member

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::member::Try({data, size});
  return 0;
}
