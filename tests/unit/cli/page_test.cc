#include "src/api/schema/schema.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

class PageTest : public CommandTest {
 protected:
  void Answer(std::vector<std::string> urls) {
    api::StatusAnswer status;
    status.address = "10.0.1.11:7946";
    status.read_socket = "/run/a.sock.read-only";
    status.api = std::move(urls);
    agent_.On("GET /v1/status", api::DumpJson(api::ToJson(std::move(status))));
    EXPECT_EQ(Run("page"), ExitCode::kOk);
  }
};

TEST_F(PageTest, ASocketIsReachedThroughSsh) {
  Answer({"unix:/var/lib/muster/agent.sock"});
  EXPECT_EQ(out_, "ssh -N -L 8080:/run/a.sock.read-only ann@10.0.1.11\n");
  EXPECT_EQ(err_,
            "To use a browser on this machine, start the agent with --http 127.0.0.1:7980, or add\n"
            "http = \"127.0.0.1:7980\" to its config file and run 'muster restart'.\n"
            "Then open http://127.0.0.1:7980/\n"
            "If the browser is on another computer, run this command there, then open "
            "http://localhost:8080/\n"
            "Every user of that computer can then read members, tags and events, but cannot change "
            "anything.\n");
}

TEST_F(PageTest, TcpHasAnAddress) {
  Answer({"unix:/run/a.sock", "http://127.0.0.1:8500"});
  EXPECT_EQ(out_, "http://127.0.0.1:8500/\n");
  EXPECT_TRUE(HasPart(err_, "  ssh -N -L 8080:/run/a.sock.read-only ann@10.0.1.11\n"));
}

TEST_F(PageTest, TheLoopbackAddressComesFirst) {
  Answer({"http://0.0.0.0:8500"});
  EXPECT_TRUE(err_.starts_with("On the agent's host, open http://127.0.0.1:8500/\n")) << err_;
}

TEST_F(PageTest, AllAddressesAreNone) {
  Answer({"unix:/run/a.sock", "https://0.0.0.0:8500"});
  EXPECT_EQ(out_, "https://10.0.1.11:8500/\n");
}

}  // namespace
}  // namespace muster::cli
