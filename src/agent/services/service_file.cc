#include "src/agent/services/service_file.h"

#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/store/disk/durable_file.h"

namespace muster::agent {
namespace {

// More than 64 services with the longest texts take.
constexpr size_t kBytesMax = size_t{512} * 1024;

std::string TextOfFile(const SavedServices& services) {
  api::Json file = api::ToJson(services);
  api::Json& list = file["services"];
  for (size_t i = 0; i < services.services.size(); ++i) {
    absl::StatusOr<api::Json> whole = api::ParseJson(services.services[i].json);
    if (!whole.ok()) continue;  // this version has made it
    whole->update(list[i]);
    list[i] = *std::move(whole);
  }
  for (const std::string& entry : services.unread) list.push_back(*api::ParseJson(entry));
  return api::DumpJson(file);
}

}  // namespace

absl::StatusOr<SavedServices> ServiceFile::Read() const {
  const absl::StatusOr<std::optional<std::string>> text =
      store::ReadSmallFile(writer_.path(), kBytesMax);
  if (!text.ok()) return text.status();
  if (!text->has_value()) return SavedServices();
  const std::optional<SavedServices> saved = api::ReadAnswer<SavedServices>(**text);
  if (saved) return *saved;
  return absl::DataLossError(absl::StrCat(writer_.path(), " is damaged"));
}

void ServiceFile::Save(const SavedServices& services, bool is_urgent) {
  const DelayedWriter::Render render = [services] { return TextOfFile(services); };
  writer_.Save([render] { return render; }, is_urgent ? 0 : kPauseMs);
}

}  // namespace muster::agent
