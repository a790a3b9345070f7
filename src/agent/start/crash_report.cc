// Everything that the signal handler calls must work without allocating memory or taking the locks
// of malloc() and the log, because the crashed thread may hold them.

#include "src/agent/start/crash_report.h"

#include <cxxabi.h>
#include <dlfcn.h>
#include <glog/logging.h>
#include <link.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <span>
#include <string_view>
#include <typeinfo>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "src/base/version.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/programs/journal.h"

namespace muster::agent {
namespace {

struct CrashSignal {
  int number;
  const char* name;
};
constexpr CrashSignal kCrashSignals[] = {
    {SIGABRT, "SIGABRT"}, {SIGBUS, "SIGBUS"}, {SIGFPE, "SIGFPE"},  {SIGILL, "SIGILL"},
    {SIGSEGV, "SIGSEGV"}, {SIGSYS, "SIGSYS"}, {SIGTRAP, "SIGTRAP"}};
constexpr unsigned kReportSecondsMax = 3;
constexpr size_t kFramesMax = 40;

// These are set before the handler is installed.
struct {
  bool is_json = false;
  bool is_journal = false;
  void (*flush)() = nullptr;
  void (*glog_handler)(int, siginfo_t*, void*) = nullptr;
  char build_id[129] = "";
} crash_setup;

std::atomic<int> report_fd = STDERR_FILENO;
std::atomic<const char*> uncaught_type = nullptr;
std::atomic<int64_t> reporting_thread = 0;
std::atomic<int> first_signal = 0;

// Only the reporting thread uses these.
uintptr_t frames[kFramesMax];
size_t frame_count = 0;

// A log line like those of FormatLogLine(), in a fixed buffer. Values must need no escaping.
class CrashLine {
 public:
  explicit CrashLine(const char* event) {
    if (crash_setup.is_journal) Append(runtime::kJournalError);
    if (crash_setup.is_json || !crash_setup.is_journal) AddTime();
    Add("level", "error");
    Add("event", event);
  }

  void Add(const char* key, const char* value) {
    const bool is_first = !std::exchange(has_field_, true);
    Append(crash_setup.is_json ? (is_first ? "{" : ",") : (is_first ? "" : " "));
    const char* const key_quote = crash_setup.is_json ? "\"" : "";
    const char* const quote = std::strchr(value, ' ') != nullptr ? "\"" : key_quote;
    for (const char* part :
         {key_quote, key, key_quote, crash_setup.is_json ? ":" : "=", quote, value, quote}) {
      Append(part);
    }
  }

  // If the write blocks, the alarm that OnCrash() has set ends the process.
  void Write() {
    Append(crash_setup.is_json ? "}\n" : "\n");
    for (std::string_view rest(text_, size_); !rest.empty();) {
      pollfd log = {report_fd, POLLOUT, 0};
      poll(&log, 1, -1);  // another process may have made the descriptor non-blocking
      const ssize_t written = write(log.fd, rest.data(), rest.size());
      if (written > 0) {
        rest.remove_prefix(static_cast<size_t>(written));
      } else if (written == 0 || errno != EAGAIN) {
        return;
      }
    }
  }

 private:
  void AddTime() {
    const int64_t millis = runtime::UnixMicrosNow() / 1000;
    const absl::CivilSecond now = absl::CivilSecond(1970) + millis / 1000;
    char text[32];
    absl::SNPrintF(text, sizeof text, "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ", now.year(),
                   now.month(), now.day(), now.hour(), now.minute(), now.second(), millis % 1000);
    Add("time", text);
  }

  void Append(std::string_view part) { size_ += part.copy(text_ + size_, sizeof text_ - size_); }

  char text_[4096] = {};  // PIPE_BUF, so that a write to a pipe is atomic
  size_t size_ = 0;
  bool has_field_ = false;
};

std::span<const ElfW(Phdr)> SegmentsOf(const dl_phdr_info& module) {
  return {module.dlpi_phdr, module.dlpi_phnum};
}

// A callback of dl_iterate_phdr(), which visits the program first.
int ReadBuildId(dl_phdr_info* program, size_t, void*) {
  for (const ElfW(Phdr) & segment : SegmentsOf(*program)) {
    if (segment.p_type != PT_NOTE) continue;
    const size_t alignment = std::max<size_t>(segment.p_align, 4);
    const auto aligned = [&](size_t size) { return (size + alignment - 1) & ~(alignment - 1); };
    const uintptr_t address = program->dlpi_addr + segment.p_vaddr;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as integers
    const auto* const notes = reinterpret_cast<const uint8_t*>(address);
    for (size_t at = 0; at + sizeof(ElfW(Nhdr)) <= segment.p_memsz;) {
      ElfW(Nhdr) note;
      std::memcpy(&note, notes + at, sizeof note);
      const size_t value_at = at + aligned(sizeof note + note.n_namesz);
      if (note.n_type == NT_GNU_BUILD_ID && note.n_descsz < sizeof crash_setup.build_id / 2 + 1) {
        for (size_t i = 0; i < note.n_descsz; ++i) {
          absl::SNPrintF(crash_setup.build_id + 2 * i, 3, "%02x", notes[value_at + i]);
        }
        return 1;
      }
      at = value_at + aligned(note.n_descsz);
    }
  }
  return 1;
}

// An address as an offset in its file, which does not depend on where the file was loaded.
struct Location {
  uintptr_t address = 0;
  char text[64] = "unknown";  // such as "muster+0x4b7e0"
};

// A callback of dl_iterate_phdr(), which fills in the text of a Location.
int Locate(dl_phdr_info* module, size_t, void* data) {
  Location& location = *static_cast<Location*>(data);
  const uintptr_t offset = location.address - module->dlpi_addr;
  if (std::ranges::none_of(SegmentsOf(*module), [offset](const ElfW(Phdr) & segment) {
        return segment.p_type == PT_LOAD && offset - segment.p_vaddr < segment.p_memsz;
      })) {
    return 0;
  }
  const std::string_view path = *module->dlpi_name == '\0' ? "muster" : module->dlpi_name;
  char name[40] = "";
  const size_t size = path.substr(path.rfind('/') + 1).copy(name, sizeof name - 1);
  std::replace_if(
      name, name + size,
      [](char c) { return !absl::ascii_isalnum(c) && std::strchr("+-.", c) == nullptr; }, '_');
  absl::SNPrintF(location.text, sizeof location.text, "%s+0x%x", name, offset);
  return 1;
}

// Gets each line of glog's report, and keeps only the address in "    @   0x55d0c0de name".
void TakeFrame(const char* data, size_t size) {
  const std::string_view line(data, size);
  const size_t at = line.find("0x");
  if (!line.starts_with("    @") || at == std::string_view::npos || frame_count == kFramesMax)
    return;
  std::from_chars(data + at + 2, data + size, frames[frame_count++], 16);
}

// `trampoline` is the return address of the signal handler. The crashed code is in the next frame.
void LogBacktrace(siginfo_t* info, void* context, uintptr_t trampoline) {
  // glog offers its unwinder only through its signal handler, which finally sends the given signal
  // to the process. Signal 0 has no effect.
  crash_setup.glog_handler(0, info, context);
  const std::span<const uintptr_t> all(frames, frame_count);
  const auto found = std::ranges::find(all, trampoline);
  const auto first = found == all.end() ? all.begin() : found + 1;
  char text[kFramesMax * sizeof Location::text] = "unknown";
  size_t size = 0;
  for (auto frame = first; frame != all.end(); ++frame) {
    // A return address follows its call, so it can belong to another line or function.
    Location location{frame == first ? *frame : *frame - 1};
    dl_iterate_phdr(Locate, &location);
    size += static_cast<size_t>(absl::SNPrintF(text + size, sizeof text - size, "%s%s",
                                               size == 0 ? "" : " ", location.text));
  }
  CrashLine line("agent.backtrace");
  line.Add("frames", text);
  line.Write();
}

void LogCrash(int number) {
  CrashLine line("agent.crashed");
  line.Add("version", kVersion);
  line.Add("signal", std::ranges::find(kCrashSignals, number, &CrashSignal::number)->name);
  if (const char* const type = uncaught_type) line.Add("exception", type);
  if (crash_setup.build_id[0] != '\0') line.Add("build_id", crash_setup.build_id);
  line.Write();
}

void MaskSignal(int how, int number) {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, number);
  pthread_sigmask(how, &set, nullptr);
}

// Abandons a report that has crashed or timed out.
[[noreturn]] void EndWithFirstSignal(int) {
  const int number = first_signal;
  signal(number, SIG_DFL);
  MaskSignal(SIG_UNBLOCK, number);
  raise(number);
  _exit(128 + number);  // reached as PID 1, which ignores signals that it sends to itself
}

void OnCrash(int number, siginfo_t* info, void* context) {
  const int64_t self = syscall(SYS_gettid);
  if (int64_t reporter = 0; !reporting_thread.compare_exchange_strong(reporter, self)) {
    if (reporter == self) EndWithFirstSignal(number);
    while (true) pause();  // the reporting thread or its alarm ends the process
  }
  first_signal = number;
  signal(SIGALRM, EndWithFirstSignal);
  alarm(kReportSecondsMax);
  MaskSignal(SIG_UNBLOCK, SIGALRM);

  crash_setup.flush();
  // Log the crash before the backtrace, because a corrupt stack can crash the unwinder.
  LogCrash(number);
  if (crash_setup.glog_handler != nullptr) {
    LogBacktrace(info, context, reinterpret_cast<uintptr_t>(__builtin_return_address(0)));
  }
  // The signal is delivered after the return, so a core dump shows the state at the crash.
  MaskSignal(SIG_BLOCK, number);
  signal(number, SIG_DFL);
  raise(number);
}

// The default handler prints what(), which can quote data, and blocks if standard error is full.
[[noreturn]] void OnTerminate() {
  if (const std::type_info* const type = abi::__cxa_current_exception_type()) {
    uncaught_type = type->name();
  }
  std::abort();
}

// Saves glog's signal handler for LogBacktrace(). It is not used directly, because it prints
// absolute addresses in its own format, has no time limit or alternate stack, and handles SIGTERM.
void ObtainGlogHandler() {
  struct sigaction on_term = {}, of_glog = {};
  sigaction(SIGTERM, nullptr, &on_term);
  google::InstallFailureWriter(TakeFrame);
  google::InstallFailureSignalHandler();
  sigaction(SIGTERM, &on_term, &of_glog);
  crash_setup.glog_handler = of_glog.sa_sigaction;
}

}  // namespace

void ReportCrashes(LogFormat format, bool is_journal, void (*flush)()) {
  crash_setup.is_json = format == LogFormat::kJson;
  crash_setup.is_journal = is_journal;
  crash_setup.flush = flush;
  dl_iterate_phdr(ReadBuildId, nullptr);

  struct sigaction action = {};
  action.sa_sigaction = OnCrash;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER;
  // Writing the report can raise signals such as SIGXFSZ, which must not change the exit status.
  sigfillset(&action.sa_mask);
  for (const CrashSignal& each : kCrashSignals) sigdelset(&action.sa_mask, each.number);

  if (dlsym(RTLD_DEFAULT, "__sanitizer_set_report_path") != nullptr) {
    struct sigaction old = {};
    sigaction(SIGABRT, nullptr, &old);
    if (old.sa_handler == SIG_DFL) sigaction(SIGABRT, &action, nullptr);
    return;
  }
  ObtainGlogHandler();
  static char stack[size_t{128} * 1024];  // untouched, and thus not resident, until a crash
  const stack_t alternate = {.ss_sp = stack, .ss_flags = 0, .ss_size = sizeof stack};
  sigaltstack(&alternate, nullptr);
  for (const CrashSignal& each : kCrashSignals) sigaction(each.number, &action, nullptr);
  std::set_terminate(OnTerminate);
}

void SetCrashReportDescriptor(int fd) { report_fd = fd; }

}  // namespace muster::agent
