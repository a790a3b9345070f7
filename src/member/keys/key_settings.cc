#include "src/member/keys/key_settings.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstddef>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/member/common/start_failure.h"
#include "src/member/common/user_files.h"
#include "src/store/disk/durable_file.h"

namespace muster::member {
namespace {

using seal::Encryption;

// Room for all keys, and for comments.
constexpr size_t kBytesMax = 16 * 1024;
// Begins the line of a key that waits to replace a leaked one.
constexpr std::string_view kReplacementMark = "# replacement ";

// Only for a better error text: no file is ever read through a link.
bool IsLink(const std::string& path) {
  struct stat info {};
  return lstat(path.c_str(), &info) == 0 && S_ISLNK(info.st_mode);
}

std::string GiveKeyFile(const std::string& path, uid_t user) {
  return absl::StrCat("sudo chown ", user, " ", ShellWord(path), " && sudo chmod 600 ",
                      ShellWord(path));
}

std::string HowToGetKeys(const std::string& path) {
  const std::string folder = std::filesystem::path(path).parent_path();
  std::error_code ignored;
  return absl::StrCat(
      "copy it from another member, or generate a key for a new cluster: ", "(umask 077; ",
      std::filesystem::exists(folder, ignored) ? "" : "mkdir -p " + ShellWord(folder) + "; ",
      "muster keygen > ", ShellWord(path), ")");
}

// Adds the replacement in the text of a key file to `ring`, if there is one.
absl::Status AddReplacement(std::string_view text, seal::KeyRing* ring, seal::KeyId* id) {
  for (const absl::string_view line : absl::StrSplit(ToAbsl(text), '\n')) {
    if (!ToStd(line).starts_with(kReplacementMark)) continue;
    std::optional<seal::ClusterKey> key = seal::ClusterKey::FromText(
        ToStd(absl::StripAsciiWhitespace(line.substr(kReplacementMark.size()))));
    if (!key) continue;  // a comment of the user
    *id = key->id();
    return ring->Add(*std::move(key));
  }
  return absl::OkStatus();
}

}  // namespace

const char* EncryptionName(Encryption encryption) {
  constexpr const char* kNames[] = {"off", "accept", "on"};
  return kNames[static_cast<size_t>(encryption)];
}

std::optional<Encryption> ParseEncryption(std::string_view name) {
  for (const Encryption known : {Encryption::kOff, Encryption::kAccept, Encryption::kOn}) {
    if (name == EncryptionName(known)) return known;
  }
  return std::nullopt;
}

absl::StatusOr<KeySettings> ResolveKeys(const Config& config, const std::string& data_dir) {
  KeySettings settings;
  settings.is_default_file = config.key_file.empty();
  settings.file = FromUserFolder(config.key_file);
  MUSTER_RETURN_IF_ERROR(CheckSecretFile("--key-file", config.key_file, settings.file));
  if (settings.is_default_file && !data_dir.empty()) settings.file = data_dir + "/keys";
  settings.encryption = ParseEncryption(config.encryption);
  if (!config.encryption.empty() && !settings.encryption) {
    return BadSetting(
        "--encryption", config.encryption, "there is no such mode",
        MayBeToken(config.encryption)
            ? "a key belongs in a file with mode 600; pass that file to --key-file"
            : "use on, off, or accept (which allows both encrypted and unencrypted traffic)");
  }
  return settings;
}

absl::StatusOr<StartKeys> ReadKeys(const KeySettings& settings) {
  if (settings.file.empty()) {
    const Encryption wanted = settings.encryption.value_or(Encryption::kOff);
    if (wanted == Encryption::kOff) return StartKeys();
    return UsageError(absl::StrCat("--encryption ", EncryptionName(wanted), " requires a key"),
                      "there is no key file", "specify one with --key-file FILE")
        .WithSetting("--encryption");
  }
  seal::KeyId replacement = 0;
  absl::StatusOr<seal::KeyRing> ring =
      ReadKeyFile(settings.file, settings.is_default_file, &replacement);
  if (!ring.ok()) {
    return Error::Of(ring.status()).During("cannot use the key file");
  }
  const Encryption by_key = ring->empty() ? Encryption::kOff : Encryption::kOn;
  const Encryption encryption = settings.encryption.value_or(by_key);
  if (ring->empty() && encryption != Encryption::kOff) {
    return UsageError(absl::StrCat("--encryption ", EncryptionName(encryption), " requires a key"),
                      absl::StrCat("there is no file ", settings.file), HowToGetKeys(settings.file))
        .WithSetting("--encryption");
  }
  return StartKeys{*std::move(ring), encryption, replacement};
}

absl::Status CheckKeyFile(const std::string& path, const struct stat& info, uid_t user) {
  if (!S_ISREG(info.st_mode)) {
    return Error(errors::kBadPath, absl::StrCat(path, " is not a regular file"),
                 "specify a file that contains the key");
  }
  if (info.st_uid != user && info.st_uid != 0) {
    return Error(errors::kSecretExposed,
                 absl::StrCat("user ", info.st_uid, " owns ", path, " and can read the key"),
                 RemedyForSecret(path, absl::StrCat("chown ", user, " ", ShellWord(path))));
  }
  if ((info.st_mode & 0077) != 0) {
    return Error(errors::kSecretExposed,
                 absl::StrFormat("other users can read or change %s (mode %04o)", path,
                                 info.st_mode & 07777),
                 RemedyForSecret(path, info.st_uid == user ? "chmod 600 " + ShellWord(path)
                                                           : GiveKeyFile(path, user)));
  }
  return absl::OkStatus();
}

absl::StatusOr<seal::KeyRing> ReadKeyFile(const std::string& path, bool is_default,
                                          seal::KeyId* replacement) {
  if (IsLink(path)) {
    return Error(errors::kBadPath, absl::StrCat(path, " is a symbolic link"),
                 "specify the file itself");
  }
  absl::StatusOr<std::optional<std::string>> text = store::ReadSmallFile(
      path, kBytesMax,
      [&path](const struct stat& info) { return CheckKeyFile(path, info, geteuid()); });
  if (HasCause(text.status(), errors::kFileForbidden) && access(path.c_str(), F_OK) == 0) {
    return Error::Of(text.status()).WithRemedy(RemedyForSecret(path, GiveKeyFile(path, geteuid())));
  }
  if (!text.ok()) return text.status();
  if (!text->has_value()) {
    if (is_default) return seal::KeyRing();
    return Error(errors::kNoSuchFile, "there is no file " + path, HowToGetKeys(path));
  }
  const bool is_long = (*text)->size() > kBytesMax;
  absl::StatusOr<seal::KeyRing> ring = seal::KeyRing::FromText(**text);
  if (replacement != nullptr && ring.ok() && !ring->empty()) {
    if (const absl::Status added = AddReplacement(**text, &*ring, replacement); !added.ok()) {
      ring = added;
    }
  }
  seal::Wipe(&**text);
  if (is_long || (ring.ok() && ring->empty())) {
    return Error(errors::kBadKey,
                 is_long ? absl::StrCat(path, " is too long: the limit is ", kBytesMax, " bytes")
                         : path + " contains no key",
                 "write one key per line, as 'muster keygen' prints it");
  }
  if (!ring.ok()) {
    Error error = Error::Of(ring.status());
    error.fact = absl::StrCat("in ", path, ", ", error.fact);
    return error;
  }
  return ring;
}

absl::Status WriteKeyFile(const std::string& path, const seal::KeyRing& ring,
                          seal::KeyId replacement) {
  const std::string fresh = path + ".new";
  std::string text;
  text.reserve(ring.keys().size() * seal::ClusterKey::kLineBytes + kReplacementMark.size());
  for (const seal::ClusterKey& key : ring.keys()) {
    if (key.id() == replacement) text += kReplacementMark;
    key.AppendTo(&text);
    text += '\n';
  }
  const absl::Status written = store::WriteDurably(fresh, text);
  seal::Wipe(&text);
  if (!written.ok()) return written;
  return store::RenameDurably(fresh, path);
}

}  // namespace muster::member
