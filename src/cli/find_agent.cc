#include "src/cli/find_agent.h"

#include <dirent.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "src/api/schema/error_codes.h"
#include "src/base/user_text.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/common/user_file.h"
#include "src/member/common/host_facts.h"

namespace muster::cli {
namespace {

constexpr std::string_view kSocketName = "/agent.sock";
constexpr size_t kTokenBytesMax = 4096;

enum class Pulse { kDead, kLive, kForbidden };

// Whether a process accepts connections on this socket. EAGAIN means a full backlog: the agent is
// busy, not dead.
Pulse Feel(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return Pulse::kDead;
  std::memcpy(address.sun_path, path.data(), path.size());
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return Pulse::kDead;
  const int result = connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  const int error = errno;
  close(fd);
  if (result == 0 || error == EAGAIN) return Pulse::kLive;
  return error == EACCES || error == EPERM ? Pulse::kForbidden : Pulse::kDead;
}

// `base` and its subfolders, sorted by name.
std::vector<std::string> DataFolders(const std::string& base) {
  std::vector<std::string> folders;
  DIR* const directory = opendir(base.c_str());
  if (directory == nullptr) return {base};  // the socket in it can be open all the same
  while (const dirent* entry = readdir(directory)) {
    const std::string_view name = entry->d_name;
    // A volume has lost+found, which only root may open.
    if (name != "." && name != ".." && name != "lost+found")
      folders.push_back(base + "/" + std::string(name));
  }
  closedir(directory);
  std::sort(folders.begin(), folders.end(), NaturalLess);
  folders.insert(folders.begin(), base);
  return folders;
}

bool IsHostAndPort(std::string_view text) {
  const size_t colon = text.rfind(':');
  return colon != std::string_view::npos && colon > 0 && colon + 1 < text.size() &&
         text.find('/') == std::string_view::npos &&
         text.find_first_not_of("0123456789", colon + 1) == std::string_view::npos;
}

Result<std::string> CheckGiven(const AgentPlaces& places) {
  const std::string& given = places.given;
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (given.starts_with(scheme) && given.size() > scheme.size()) return given;
  }
  constexpr std::string_view kUnix = "unix:";
  const bool is_path = given.find('/') != std::string::npos || given.ends_with(".sock");
  std::string path;
  if (given.starts_with(kUnix)) {
    path = given.substr(kUnix.size());
  } else if (is_path && given.find("://") == std::string::npos) {
    path = given;
  } else if (IsHostAndPort(given)) {
    return "http://" + given;
  }
  if (path.empty()) {
    return Failure{errors::kBadUsage, "invalid agent address '" + given + "'",
                   "--agent and MUSTER_AGENT take the path of a socket, HOST:PORT or a URL",
                   "--agent /run/muster/agent.sock, or --agent 127.0.0.1:7980"};
  }
  path = places.from_user_folder(path);
  if (Feel(path) == Pulse::kForbidden) return ClosedAgent(path);
  return std::string(kUnix) + path;
}

// What was found in some folders.
struct FoundSocket {
  std::vector<std::string> live;  // URLs
  std::string closed;             // the first socket that this user may not use; can be empty
};

FoundSocket Look(const std::vector<std::string>& bases) {
  FoundSocket finding;
  for (const std::string& base : bases) {
    if (base.empty()) continue;
    for (const std::string& folder : DataFolders(base)) {
      const std::string path = folder + std::string(kSocketName);
      const Pulse pulse = Feel(path);
      if (pulse == Pulse::kLive) finding.live.push_back("unix:" + path);
      if (pulse == Pulse::kForbidden && finding.closed.empty()) finding.closed = path;
    }
  }
  return finding;
}

// The group of the agent in Muster's packages.
constexpr char kUsualGroup[] = "muster";

std::string NameOfGroup(gid_t group) {
  const struct group* const entry = getgrgid(group);
  return entry != nullptr ? entry->gr_name : std::to_string(group);
}

// Whether the system lists this user in the group. A session only has the groups of its login.
bool IsListed(uid_t user, gid_t group) {
  const passwd* const entry = getpwuid(user);
  if (entry == nullptr) return false;
  std::vector<gid_t> groups(64);
  int count = static_cast<int>(groups.size());
  if (getgrouplist(entry->pw_name, entry->pw_gid, groups.data(), &count) < 0) {
    groups.resize(static_cast<size_t>(count));
    getgrouplist(entry->pw_name, entry->pw_gid, groups.data(), &count);
  }
  groups.resize(std::min(groups.size(), static_cast<size_t>(std::max(count, 0))));
  return std::find(groups.begin(), groups.end(), group) != groups.end();
}

std::string FolderOf(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string::npos ? "/" : path.substr(0, slash);
}

Failure NoAgent(std::string what, std::string fact, std::string remedy) {
  Failure failure{errors::kNoAgent, std::move(what), std::move(fact), std::move(remedy)};
  failure.is_agent_gone = true;
  return failure;
}

}  // namespace

Result<std::string> FindAgent(const AgentPlaces& places) {
  if (!places.given.empty()) return CheckGiven(places);
  const std::string& base = places.data_base;
  FoundSocket found = Look({base, places.run_base});
  if (found.live.empty()) {
    const std::string own_closed = std::move(found.closed);
    found = Look(places.service_bases);
    // The package keeps its data folder closed, and its socket elsewhere.
    if (found.live.empty() && places.service_bases.size() > 1 && member::HasPackagedAgent()) {
      found = Look({places.service_bases.back()});
    }
    if (!own_closed.empty()) found.closed = own_closed;
  }
  const std::vector<std::string>& live = found.live;
  if (live.size() == 1) return live[0];
  if (live.size() > 1) {
    return Failure{
        errors::kSeveralAgents, std::to_string(live.size()) + " agents are running on this host",
        absl::StrJoin(live, ", "), "choose one with --agent " + live[0] + ", or set MUSTER_AGENT"};
  }
  if (!found.closed.empty()) return ClosedAgent(found.closed);
  if (base.empty()) {
    return NoAgent("cannot search for this user's agent", "neither XDG_STATE_HOME nor HOME is set",
                   "set HOME, or choose the agent with --agent PATH");
  }
  std::string services;
  for (const std::string& folder : places.service_bases) {
    if (folder == base) continue;
    services += (services.empty() ? ", or in " : " or ") + folder;
  }
  std::string end = DescribeLastEnd(base);
  if (end.empty() && !places.service_bases.empty()) end = DescribeLastEnd(places.service_bases[0]);
  if (!end.empty()) services += "; " + end;
  return NoAgent("no agent is running on this host",
                 "nothing is listening on " + base + std::string(kSocketName) + " or " + base +
                     "/*" + std::string(kSocketName) + services,
                 "start one with '" + std::string(geteuid() == 0 ? "" : "sudo ") +
                     "systemctl start muster' or 'muster agent', or choose one with "
                     "--agent PATH");
}

Failure ClosedAgent(const std::string& path) {
  struct stat info {};
  std::string closed = path;  // the socket, or the folder that hides it
  while (closed != "/" && stat(closed.c_str(), &info) != 0) closed = FolderOf(closed);
  const bool is_socket = closed == path;
  const bool admits_group = (info.st_mode & (is_socket ? S_IWGRP : S_IXGRP)) != 0;
  const std::string group = admits_group ? NameOfGroup(info.st_gid) : kUsualGroup;
  const std::string user = member::NameOfUser(geteuid());
  const std::string where = is_socket
                                ? "the agent's socket " + closed
                                : "the directory " + closed + ", where an agent may be running";
  Failure failure{errors::kSocketForbidden, "not permitted to connect to the agent", "",
                  kSameWithSudo};
  failure.root_may = true;
  failure.note = "to avoid sudo: ";
  if (!admits_group) {
    failure.fact = "only the user " + member::NameOfUser(info.st_uid) + " can access " + where;
    failure.note += "restart that agent with --socket-group " + group + ", and join that group";
  } else if (IsListed(geteuid(), info.st_gid)) {
    failure.fact = "the group " + group + " can access " + where +
                   ", but you joined that group after you logged in";
    failure.note += "log in again, or run: newgrp " + group;
  } else {
    failure.fact = "only the group " + group + " can access " + where;
    // Elsewhere, adduser cannot add to a group.
    const bool is_debian = access("/etc/adduser.conf", F_OK) == 0;
    failure.note += (is_debian ? "sudo adduser " + user + " " + group
                               : "sudo usermod -aG " + group + " " + user) +
                    ", then log in again";
  }
  return failure;
}

Result<std::string> ReadToken(const std::string& path) {
  const Result<std::string> bytes =
      ReadUserFile({"token file", path, kTokenBytesMax, ExitCode::kError,
                    "check --token-file (or MUSTER_TOKEN_FILE)"});
  if (!bytes.ok()) return bytes.failure();
  const absl::StatusOr<std::string_view> token = OnlyValue(*bytes);
  const std::string what = "cannot read the token file " + path;
  constexpr char kRemedy[] = "write only the token into this file";
  if (!token.ok())
    return Failure(ExitCode::kError, Error::Of(token.status()).During(what).OrTry(kRemedy));
  if (token->find_first_of(" \t") != token->npos) {
    return Failure{
        ExitCode::kError,
        {errors::kBadTokenFile, what, "it must contain one token and nothing else", kRemedy}};
  }
  return std::string(*token);
}

}  // namespace muster::cli
