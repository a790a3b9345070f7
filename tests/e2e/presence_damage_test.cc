// Agents share a SQLite file that gets damaged. No agent may crash, show an invented row, or report
// a member as failed. In the end the file must be good again.

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>

#include "src/base/rng.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/presence_scene.h"

namespace muster::e2e {
namespace {

namespace fs = std::filesystem;
using Scenes = std::vector<std::unique_ptr<Scene>>;

constexpr size_t kAgents = 3;
const std::set<std::string> kNames = {"n1", "n2", "n3"};

// The SQLite file of a scene.
std::string FileOf(Scene& scene) {
  return scene.store().url().substr(std::string("sqlite:").size());
}

// Damages a file while agents have it open.
struct Damage {
  std::string name;
  std::function<void(const std::string& path)> inflict;
};

// --gtest_shuffle --gtest_random_seed=N chooses other bits.
void FlipBits(const std::string& path, size_t count) {
  const auto variant = static_cast<uint64_t>(testing::UnitTest::GetInstance()->random_seed());
  Rng rng(20263 + variant);
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const uint64_t size = fs::file_size(path);
  for (size_t i = 0; i < count && size > 0; ++i) {
    const auto place = static_cast<std::streamoff>(rng.Below(size));
    char byte = 0;
    file.seekg(place);
    file.get(byte);
    file.seekp(place);
    file.put(static_cast<char>(byte ^ (1 << rng.Below(8))));
  }
}

std::vector<Damage> AllDamages() {
  return {
      {"cut to nothing", [](const std::string& path) { fs::resize_file(path, 0); }},
      {"cut in the middle",
       [](const std::string& path) { fs::resize_file(path, fs::file_size(path) / 2 + 100); }},
      {"a few bits flipped", [](const std::string& path) { FlipBits(path, 5); }},
      {"many bits flipped", [](const std::string& path) { FlipBits(path, 200); }},
      {"log's bits flipped", [](const std::string& path) { FlipBits(path + "-wal", 200); }},
      {"another kind of file",
       [](const std::string& path) { std::ofstream(path) << "no database, but a letter\n"; }},
      {"deleted, its log left behind", [](const std::string& path) { fs::remove(path); }},
  };
}

TIMING_TEST(Damaged, SqliteFilesUnderRunningAgents, kSceneStall) {
  const std::vector<Damage> damages = AllDamages();
  Scenes scenes;
  for (size_t s = 0; s < damages.size(); ++s) {
    Scene::Options options;
    options.profile = "lan";
    options.detection = {};
    options.first_address = s * 10;
    scenes.push_back(std::make_unique<Scene>(options));
  }
  for (const auto& scene : scenes) {
    ASSERT_OK(scene->Form(kAgents));
    ASSERT_OK(scene->cluster().WatchAll());
  }
  for (size_t s = 0; s < scenes.size(); ++s) damages[s].inflict(FileOf(*scenes[s]));
  const TimePoint damaged = Now();
  for (size_t s = 0; s < scenes.size(); ++s) {
    SCOPED_TRACE(damages[s].name);
    Scene& scene = *scenes[s];
    absl::Status error;
    // A new reader must find rows that were written after the damage.
    EXPECT_TRUE(WaitUntil(
        kTestDeadline,
        [&] {
          const std::unique_ptr<PresenceRows> rows = scene.RowsOf(scene.options().cluster);
          return std::all_of(kNames.begin(), kNames.end(), [&](const std::string& name) {
            const std::optional<store::PresenceRow> row = rows->Of(name);
            error = rows->error();
            return row.has_value() && row->age < Now() - damaged;
          });
        },
        Duration::Millis(200)))
        << error << "\n"
        << scene.cluster().Describe();
    EXPECT_TRUE(scene.WaitStoreState("ok")) << scene.StoreOf(0);
    EXPECT_EQ(scene.RowsOf(scene.options().cluster)->Names(), kNames) << "an invented row";
    EXPECT_EQ(scene.Disturbances(kNames), "") << scene.cluster().Describe();
  }
}

TEST(Damaged, AFileThatIsReplacedIsReported) {
  Scene scene(Scene::Options{});
  ASSERT_OK(scene.Form(1));
  ASSERT_OK(scene.cluster().WatchAll());
  std::ofstream(FileOf(scene) + ".made") << "no database, but a letter\n";
  fs::rename(FileOf(scene) + ".made", FileOf(scene));
  ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return scene[0].Get("/v1/presence").ok(); }))
      << scene.cluster().Describe();
  EXPECT_EQ(scene.Metric(0, "muster_store_notices_total"), 1);
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    return scene.cluster().CountEvents("store.replaced") == 1 &&
           scene[0].Log().find("event=store.replaced") != std::string::npos;
  })) << scene.cluster().Describe();
}

}  // namespace
}  // namespace muster::e2e
