#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using DoctorTest = CommandTest;

constexpr char kSick[] =
    R"({"ok":false,"checks":[{"name":"udp","result":"wrong","finding":"no answer from n2",)"
    R"("remedy":"let UDP through"},{"name":"clock","result":"ok","finding":"fits"}]})";

TEST_F(DoctorTest, NamesARemedyForEachProblem) {
  agent_.On("POST /v1/doctor", kSick);
  EXPECT_EQ(Run("doctor"), ExitCode::kNoMatch);
  EXPECT_EQ(out_,
            "CHECK  RESULT  FINDING\n"
            "udp    wrong   no answer from n2\n"
            "               try: let UDP through\n"
            "clock  ok      fits\n"
            "1 problem\n");
}

TEST_F(DoctorTest, ARemedyCanHaveTheLinesOfAFile) {
  agent_.On("POST /v1/doctor", R"({"checks":[{"name":"dns","result":"wrong","finding":"no",)"
                               R"("remedy":"write\nserver:\n  a: b"}]})");
  EXPECT_EQ(Run("doctor --no-headers"), ExitCode::kNoMatch);
  EXPECT_EQ(out_,
            "dns  wrong  no\n"
            "            try: write\n"
            "              server:\n"
            "                a: b\n");
}

TEST_F(DoctorTest, TheCauseComesFirstAndSymptomsDoNotCount) {
  agent_.On("POST /v1/doctor",
            R"({"checks":[{"name":"clock","result":"ok","finding":"fits"},)"
            R"({"name":"udp","result":"wrong","finding":"a","remedy":"b","rank":7,"symptom":true},)"
            R"({"name":"disk","result":"wrong","finding":"full"},)"
            R"({"name":"address","result":"wrong","finding":"gone","remedy":"c","rank":1}]})");
  EXPECT_EQ(Run("doctor"), ExitCode::kNoMatch);
  EXPECT_EQ(out_,
            "CHECK    RESULT   FINDING\n"
            "address  wrong    gone\n"
            "                  try: c\n"
            "disk     wrong    full\n"
            "udp      symptom  a\n"
            "clock    ok       fits\n"
            "2 problems\n");
}

TEST_F(DoctorTest, AHealthyHost) {
  agent_.On("POST /v1/doctor",
            R"({"ok":true,"checks":[{"name":"clock","result":"ok","finding":"fits"}]})");
  EXPECT_EQ(Run("doctor"), ExitCode::kOk);
  EXPECT_TRUE(out_.ends_with("\nno problem found\n")) << out_;
}

TEST_F(DoctorTest, Formats) {
  agent_.On("POST /v1/doctor", kSick);
  EXPECT_EQ(Run("doctor -o name"), ExitCode::kNoMatch);
  EXPECT_EQ(out_, "udp\n");
  EXPECT_EQ(Run("doctor -o json"), ExitCode::kNoMatch);
  EXPECT_EQ(out_, std::string(kSick) + "\n");
}

}  // namespace
}  // namespace muster::cli
