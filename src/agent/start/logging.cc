#include "src/agent/start/logging.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/agent/common/glog_sink.h"
#include "src/agent/start/crash_report.h"
#include "src/base/check.h"
#include "src/base/secret_text.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/runtime/event_log.h"
#include "src/runtime/log_writer.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/programs/journal.h"
#include "src/store/disk/data_folder.h"

namespace muster::agent {
namespace {

using runtime::LogWriter;

// Above glog's highest severity, so that glog itself writes nothing to standard error.
constexpr int kNoSeverity = google::NUM_SEVERITIES;

constexpr int kLogFlags = O_WRONLY | O_APPEND | O_CLOEXEC;

LogWriter* file_writer = nullptr;  // null: there is no log file
LogFormat log_format = LogFormat::kText;
bool has_own_clock = true;

std::string FormatTime(int64_t unix_us) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMicros(unix_us),
                          absl::UTCTimeZone());
}

std::string Format(std::string_view level, std::string_view fields) {
  const std::optional<int64_t> now_us =
      has_own_clock ? std::optional<int64_t>(runtime::UnixMicrosNow()) : std::nullopt;
  return FormatLogLine(log_format, now_us, level, fields);
}

// The same for the destination of the log, which can be the journal.
std::string FormatForLog(std::string_view level, std::string_view fields) {
  const std::string line = Format(level, fields);
  if (file_writer != nullptr || level == "info") return line;
  return runtime::WithJournalPriority(
      level == "error" ? runtime::kJournalError : runtime::kJournalWarning, line);
}

class Sink : public google::LogSink {
 public:
  explicit Sink(LogWriter* writer) : writer_(writer) {}

  void send(google::LogSeverity severity, const char*, const char*, int,
            const google::LogMessageTime&, const char* message, size_t length) override {
    constexpr const char* kLevels[] = {"info", "warning", "error", "error"};
    writer_->Write(FormatForLog(kLevels[severity], {message, length}));
  }

 private:
  LogWriter* const writer_;
};

Error LogFileError(int number, const std::string& path) {
  return FileError(number, path)
      .During("cannot write the log file " + path)
      .OrTry("choose another file with --log-file FILE");
}

absl::StatusOr<int> OpenLogFile(const std::string& path) {
  // With O_CREAT, open() can wait for a frozen disk even if the file exists.
  int fd = open(path.c_str(), kLogFlags);
  if (fd < 0 && errno == ENOENT) fd = open(path.c_str(), kLogFlags | O_CREAT, 0640);
  if (fd >= 0) return fd;
  return LogFileError(errno, path);
}

// The reason for an abort belongs next to the crash report, in the same format.
void LogFailedCheck(std::string_view text) {
  const std::string line = Format("error", text.substr(0, text.find('\n')));
  if (file_writer != nullptr) file_writer->Write(line);
  LogWriter::StandardError().Write(runtime::WithJournalPriority(runtime::kJournalError, line));
}

}  // namespace

absl::Status StartLogging(LogLevel level, LogFormat format, const std::string& log_file) {
  if (!log_file.empty()) {
    MUSTER_ASSIGN_OR_RETURN(const int fd, OpenLogFile(log_file));
    file_writer = new LogWriter(fd);
    SetCrashReportDescriptor(fd);
  }
  log_format = format;
  // The journal shows its own time before each line. Programs that read JSON want one all the same.
  const bool is_journal = log_file.empty() && runtime::IsStandardErrorTheJournal();
  has_own_clock = format == LogFormat::kJson || !is_journal;
  LogWriter::SetFormat([](const std::string& fields) { return FormatForLog("warning", fields); });
  google::InitGoogleLogging("muster");
  SetLogLevel(level);
  FLAGS_logtostderr = false;
  FLAGS_alsologtostderr = false;
  FLAGS_stderrthreshold = kNoSeverity;
  for (int severity = 0; severity < google::NUM_SEVERITIES; ++severity) {
    google::SetLogDestination(static_cast<google::LogSeverity>(severity), "");
  }
  google::AddLogSink(new Sink(file_writer != nullptr ? file_writer : &LogWriter::StandardError()));
  GlogSink::Install();
  SetCheckPrinter(LogFailedCheck);
  ReportCrashes(format, is_journal, [] { FlushLog(); });
  return absl::OkStatus();
}

absl::Status CheckLogFile(const std::string& log_file) {
  if (log_file.empty()) return absl::OkStatus();
  const char* const path = log_file.c_str();
  struct stat info = {};
  int error = stat(path, &info) == 0 ? 0 : errno;
  if (error == ENOENT) {
    // The target of a dangling link would be created in another directory.
    if (lstat(path, &info) == 0) return absl::OkStatus();
    error = store::ErrorOfCreating(log_file);
  } else if (error == 0 && (S_ISREG(info.st_mode) || S_ISDIR(info.st_mode))) {
    // A pipe or a device is not opened, because its reader would notice that.
    const int fd = open(path, kLogFlags);
    error = fd < 0 ? errno : 0;
    if (fd >= 0) close(fd);
  }
  if (error != 0) return LogFileError(error, log_file);
  return absl::OkStatus();
}

void Announce(const std::string& text, const std::string& fields) {
  const std::string line = Format("info", fields);
  if (file_writer != nullptr) file_writer->Write(line);
  LogWriter::StandardError().Write(log_format == LogFormat::kJson ? line
                                                                  : HideSecrets(text) + "\n");
}

void SetLogLevel(LogLevel level) {
  constexpr int kSeverities[] = {google::GLOG_INFO, google::GLOG_INFO, google::GLOG_WARNING,
                                 google::GLOG_ERROR};  // by LogLevel
  FLAGS_minloglevel = kSeverities[static_cast<size_t>(level)];
  FLAGS_v = level == LogLevel::kDebug ? 1 : 0;
}

void ReopenLog(const std::string& log_file) {
  if (file_writer == nullptr) return;
  file_writer->SwitchTo([log_file] {
    const absl::StatusOr<int> fd = OpenLogFile(log_file);
    if (fd.ok()) {
      SetCrashReportDescriptor(*fd);
      return *fd;
    }
    LOG(WARNING) << runtime::DetailLine("reload.failed", ToStd(fd.status().message()));
    return -1;
  });
}

void FlushLog(int millis_max) {
  const auto is_writing = [] {
    return LogWriter::StandardError().is_writing() ||
           (file_writer != nullptr && file_writer->is_writing());
  };
  const TimePoint until = runtime::MonotonicNow() + Duration::Millis(millis_max);
  while (is_writing() && runtime::MonotonicNow() < until) poll(nullptr, 0, 1);
}

std::string FormatLogLine(LogFormat format, std::optional<int64_t> unix_us, std::string_view level,
                          std::string_view fields) {
  runtime::LogLine head;
  if (unix_us) head.Add("time", FormatTime(*unix_us));
  // glog has no level "debug", so these lines bring it along.
  if (!fields.starts_with(runtime::kDebugLine)) head.Add("level", level);
  std::string line = head.text();
  if (!line.empty()) line += ' ';
  line += runtime::ReadLogLine(fields) ? std::string(fields)
                                       : runtime::LogLine().Add("message", fields).text();
  if (format == LogFormat::kText) return line + '\n';
  nlohmann::ordered_json object;
  const auto pairs = runtime::ReadLogLine(line);
  for (const auto& [key, value] : *pairs) object[key] = value;
  // Only ASCII, because some other characters steer a terminal.
  return object.dump(-1, ' ', true, nlohmann::ordered_json::error_handler_t::replace) + '\n';
}

}  // namespace muster::agent
