#include "src/cli/find_agent.h"

#include <grp.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>

#include "src/cli/command_line.h"

namespace muster::cli {
namespace {

// A folder for agents' data. Its path is short enough for sockets.
class FindAgentTest : public testing::Test {
 protected:
  FindAgentTest() {
    char path[] = "/tmp/muster-cli-XXXXXX";
    base_ = mkdtemp(path);
    chmod(base_.c_str(), 0755);
  }
  ~FindAgentTest() override {
    for (const int fd : listening_) close(fd);
    for (const std::string& service : service_bases_) chmod(service.c_str(), 0700);
    std::filesystem::remove_all(base_);
    std::filesystem::remove_all(base_ + "-services");
  }

  std::string Folder(const std::string& name) {
    std::filesystem::create_directories(base_ + "/" + name);
    return base_ + "/" + name;
  }
  // A folder where services keep their sockets.
  std::string Service(const std::string& name) const {
    std::filesystem::create_directories(base_ + "-services/" + name);
    return base_ + "-services/" + name;
  }
  // Makes a socket file. Only if `alive`, something listens on it.
  std::string Socket(const std::string& folder, bool alive) {
    const std::string path = folder + "/agent.sock";
    const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::strncpy(address.sun_path, path.c_str(), sizeof address.sun_path - 1);
    EXPECT_EQ(bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0) << path;
    if (alive) {
      EXPECT_EQ(listen(fd, 1), 0);
      listening_.push_back(fd);
    } else {
      close(fd);
    }
    return "unix:" + path;
  }
  Result<std::string> Find(const std::string& given = "") const {
    return FindAgent(
        {given, base_, run_base_,
         [](const std::string& path) { return path.starts_with('/') ? path : "/home/me/" + path; },
         service_bases_});
  }
  // The error of the same search by a user who is not root.
  std::string FailAsOrdinaryUser(const std::string& given = "") const {
    return AsOrdinaryUser([&] { return Find(given); });
  }
  static std::string AsOrdinaryUser(const std::function<Result<std::string>()>& work) {
    int ends[2] = {-1, -1};
    EXPECT_EQ(pipe(ends), 0);
    const pid_t child = fork();
    if (child == 0) {
      if (geteuid() == 0 &&
          (setgroups(0, nullptr) != 0 || setgid(kNobody) != 0 || setuid(kNobody) != 0)) {
        _exit(1);
      }
      const Result<std::string> result = work();
      const std::string text = result.ok()
                                   ? "found " + *result
                                   : std::to_string(static_cast<int>(result.failure().exit)) + " " +
                                         FormatFailure(result.failure());
      _exit(write(ends[1], text.data(), text.size()) == static_cast<ssize_t>(text.size()) ? 0 : 1);
    }
    close(ends[1]);
    std::string text(4096, '\0');
    text.resize(static_cast<size_t>(std::max<ssize_t>(read(ends[0], text.data(), text.size()), 0)));
    close(ends[0]);
    int status = 0;
    EXPECT_EQ(waitpid(child, &status, 0), child);
    EXPECT_EQ(status, 0);
    return text;
  }
  static constexpr uid_t kNobody = 65534;
  std::string base_;
  std::string run_base_;
  std::vector<std::string> service_bases_;
  std::vector<int> listening_;
};

TEST_F(FindAgentTest, GivenUrlsAreTaken) {
  EXPECT_EQ(*Find("unix:/run/a.sock"), "unix:/run/a.sock");
  EXPECT_EQ(*Find("unix:a.sock"), "unix:/home/me/a.sock");
  EXPECT_EQ(*Find("http://10.0.0.1:8500"), "http://10.0.0.1:8500");
  EXPECT_EQ(*Find("https://web-1:8500"), "https://web-1:8500");
}

TEST_F(FindAgentTest, PathsAndHostsNeedNoScheme) {
  EXPECT_EQ(*Find("/run/a.sock"), "unix:/run/a.sock");
  EXPECT_EQ(*Find("run/agent"), "unix:/home/me/run/agent");
  EXPECT_EQ(*Find("agent.sock"), "unix:/home/me/agent.sock");
  EXPECT_EQ(*Find("10.0.0.1:8500"), "http://10.0.0.1:8500");
  EXPECT_EQ(*Find("localhost:8500"), "http://localhost:8500");
  EXPECT_EQ(*Find("[::1]:8500"), "http://[::1]:8500");
}

TEST_F(FindAgentTest, OtherTextsAreUsageErrors) {
  for (const char* url : {"unix:", "http://", "https://", "ftp://10.0.0.1:21", "web-1", "10.0.0.1",
                          ":8500", "web-1:", "web-1:http"}) {
    const Result<std::string> result = Find(url);
    ASSERT_FALSE(result.ok()) << url;
    EXPECT_EQ(result.failure().exit, ExitCode::kUsage);
    EXPECT_NE(result.failure().what.find(url), std::string::npos);
  }
}

// ---- agents of root and of services ----

TEST_F(FindAgentTest, AnOrdinaryUserFindsTheServiceOfTheHost) {
  service_bases_ = {Service("var"), Service("run")};
  const std::string service = Socket(service_bases_[1], true);
  EXPECT_EQ(*Find(), service);
  const std::string own = Socket(Folder("127.0.0.1_7946"), true);
  EXPECT_EQ(*Find(), own) << "the user's own agent comes first";
}

TEST_F(FindAgentTest, AClosedSocketNamesItsGroup) {
  service_bases_ = {Service("var")};
  Socket(service_bases_[0], true);
  const std::string path = service_bases_[0] + "/agent.sock";
  // Not for the owner: the test can run as an ordinary user itself. That user is in the group.
  ASSERT_EQ(chmod(path.c_str(), 0060), 0);
  const group* const owner = getgrgid(getegid());
  ASSERT_NE(owner, nullptr);
  const std::string name = owner->gr_name;
  const bool is_outsider = geteuid() == 0;
  const std::string found = FailAsOrdinaryUser();
  EXPECT_TRUE(found.starts_with("6 error: not permitted to connect to the agent\n")) << found;
  EXPECT_NE(found.find("try: the same command with sudo\n  to avoid sudo: "), std::string::npos)
      << found;
  EXPECT_NE(found.find(" can access the agent's socket " + path), std::string::npos) << found;
  const char* const join =
      access("/etc/adduser.conf", F_OK) == 0 ? "sudo adduser nobody " : "sudo usermod -aG ";
  EXPECT_NE(found.find((is_outsider ? join : "newgrp ") + name), std::string::npos) << found;
  EXPECT_EQ(FailAsOrdinaryUser(path), found) << "the same with --agent";
}

TEST_F(FindAgentTest, AClosedConfigFileNeedsSudoButNotForAnAgent) {
  const std::string path = base_ + "/muster.toml";
  std::ofstream(path) << "";
  ASSERT_EQ(chmod(path.c_str(), 0), 0);
  const auto parse = [](const std::vector<std::string>& args) {
    return AsOrdinaryUser([&]() -> Result<std::string> {
      return std::get<Failure>(
          ParseCommandLine({args, [](const std::string&) { return std::nullopt; },
                            [](const std::string& file) { return file; }}));
    });
  };
  const std::string shown = parse({"config", "show", "--config", path});
  EXPECT_TRUE(
      shown.ends_with("try: sudo muster config show --config " + path +
                      "\n  manual: /usr/share/doc/muster/manual/errors.md#file_forbidden\n"))
      << shown;
  const std::string started = parse({"agent", "--config", path});
  EXPECT_NE(started.find("try: give the user "), std::string::npos) << started;
}

// An agent that was started without --socket-group.
TEST_F(FindAgentTest, AClosedFolderSaysThatAnAgentMayRunThere) {
  service_bases_ = {Service("var"), "/nowhere"};
  Socket(service_bases_[0], true);
  ASSERT_EQ(chmod(service_bases_[0].c_str(), 0), 0);
  const std::string found = FailAsOrdinaryUser();
  EXPECT_EQ(found.find("6 error: not permitted to connect to the agent\n"), 0u) << found;
  EXPECT_NE(found.find("\n  only the user "), std::string::npos) << found;
  EXPECT_NE(found.find("the directory " + service_bases_[0] + ", where an agent may be running"),
            std::string::npos)
      << found;
  EXPECT_NE(found.find("restart that agent with --socket-group muster"), std::string::npos)
      << found;
}

TEST_F(FindAgentTest, TheOneLiveSocketIsFound) {
  Socket(Folder("127.0.0.1_7946"), false);
  const std::string live = Socket(Folder("127.0.0.2_7946"), true);
  std::ofstream(base_ + "/agent.sock") << "no socket";
  EXPECT_EQ(*Find(), live);
}

TEST_F(FindAgentTest, TheBaseItselfIsLookedAt) {
  const std::string live = Socket(base_, true);
  EXPECT_EQ(*Find(), live);
}

// An agent with a read-only data folder has its socket there.
TEST_F(FindAgentTest, TheSpareFolderIsLookedAt) {
  run_base_ = Folder("run/muster");
  const std::string live = Socket(Folder("run/muster/127.0.0.1_7946"), true);
  EXPECT_EQ(*Find(), live);
}

TEST_F(FindAgentTest, ABusyAgentIsAlive) {
  const std::string live = Socket(base_, true);
  // These connections fill the backlog, because nothing accepts them.
  for (int i = 0; i < 3; ++i) EXPECT_EQ(*Find(), live);
}

TEST_F(FindAgentTest, SeveralAreListed) {
  const std::string first = Socket(Folder("127.0.0.2_7946"), true);
  const std::string second = Socket(Folder("127.0.0.10_7946"), true);
  const Result<std::string> result = Find();
  ASSERT_FALSE(result.ok());
  EXPECT_EQ(result.failure().exit, ExitCode::kUsage);
  EXPECT_EQ(result.failure().what, "2 agents are running on this host");
  EXPECT_EQ(result.failure().fact, first + ", " + second);
  EXPECT_NE(result.failure().remedy.find("--agent " + first), std::string::npos);
}

TEST_F(FindAgentTest, NoneIsUnreachable) {
  Socket(Folder("127.0.0.1_7946"), false);
  for (const char* folder : {"", "/nowhere"}) {
    base_ += folder;
    const Result<std::string> result = Find();
    ASSERT_FALSE(result.ok());
    EXPECT_EQ(result.failure().exit, ExitCode::kUnreachable);
    EXPECT_NE(result.failure().fact.find(base_ + "/agent.sock"), std::string::npos);
    EXPECT_NE(result.failure().remedy.find("muster agent"), std::string::npos);
  }
  base_.resize(base_.size() - std::strlen("/nowhere"));
}

TEST_F(FindAgentTest, WithoutABaseFolderNoAgentIsFound) {
  const Result<std::string> result = FindAgent({"", "", "", nullptr});
  ASSERT_FALSE(result.ok());
  EXPECT_EQ(result.failure().exit, ExitCode::kUnreachable);
}

TEST_F(FindAgentTest, TokensAreReadWithoutTheirLineEnd) {
  const std::string path = base_ + "/token";
  std::ofstream(path) << " s3cret\n";
  EXPECT_EQ(*ReadToken(path), "s3cret");
  std::ofstream(path) << "\n";
  EXPECT_EQ(ReadToken(path).failure().fact, "it is empty");
  std::ofstream(path) << std::string(4096, 'x');
  EXPECT_EQ(ReadToken(path)->size(), 4096u);
  std::ofstream(path) << std::string(4097, 'x');
  EXPECT_EQ(ReadToken(path).failure().fact, "it is larger than 4096 bytes");
  EXPECT_EQ(ReadToken(path).failure().remedy, "check that this is the right file, or shorten it");
  EXPECT_EQ(ReadToken(base_ + "/none").failure().fact, "No such file or directory");
}

}  // namespace
}  // namespace muster::cli
