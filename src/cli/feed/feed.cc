#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "src/cli/common/commands.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/common/user_file.h"
#include "src/cli/feed/delivery.h"
#include "src/cli/feed/feed_template.h"
#include "src/cli/feed/flap_filter.h"
#include "src/cli/feed/formats.h"
#include "src/cli/feed/reload_command.h"
#include "src/cli/feed/service_reader.h"

namespace muster::cli {
namespace {

const std::vector<std::string> kKinds = {"nginx", "haproxy", "prometheus", "hosts"};

bool IsTemplate(const std::string& kind) { return kind.find_first_of("/.") != std::string::npos; }

Result<FeedTemplate> ReadTemplate(const std::string& path) {
  constexpr size_t kTemplateBytesMax = size_t{64} << 20;
  const Result<std::string> text =
      ReadUserFile({"template", path, kTemplateBytesMax, ExitCode::kUsage,
                    "check its name, or use one of nginx, haproxy, prometheus, hosts"});
  if (!text.ok()) return text.failure();
  return FeedTemplate::Parse(path, *text);
}

class Feed {
 public:
  Feed(Context& context, const FeedOptions& options, std::optional<FeedTemplate> own)
      : context_(context),
        options_(options),
        template_(std::move(own)),
        reader_(context, options, WantsDraining() ? "up,draining" : "up"),
        delivery_(context, options, [this](std::string_view content) { return IsOwn(content); }),
        problem_(context.output, "the last list stays in use") {}

  ExitCode Run();

 private:
  // Prometheus still measures instances that drain, and HAProxy lets them finish.
  bool WantsDraining() const {
    return options_.kind == "prometheus" || !options_.haproxy_socket.empty();
  }
  bool IsOwn(std::string_view content) const {
    if (template_) return template_->CouldHaveMade(content);
    if (options_.kind != "prometheus") return HasHeadOfFeed(content);
    return content == "[]\n" || (content.starts_with(R"([{"targets":[")") &&
                                 content.find(R"("labels":{"__meta_muster_)") != content.npos);
  }
  std::vector<Instance> WithoutFlapping(std::vector<Instance> up);
  // Reads the next list and passes it on.
  std::optional<Failure> Read(Duration longest);
  std::optional<Failure> Deliver(const api::ServicesAnswer& answer);
  void WarnOfKept(const api::ServicesAnswer& answer);
  Result<std::string> Render(const std::vector<Instance>& up);
  void WarnOnce(const std::string& warning) {
    if (std::exchange(warning_, warning) == warning || warning.empty()) return;
    context_.output.Talk("warning: " + TerminalSafe(warning));
  }
  Failure NobodyIsUp() const {
    return {ExitCode::kNoMatch, "no instance of '" + options_.service + "' is up", "",
            "see 'muster services'; --allow-empty accepts an empty list"};
  }

  Context& context_;
  const FeedOptions& options_;
  const std::optional<FeedTemplate> template_;
  ServiceReader reader_;
  FlapFilter flaps_;
  Delivery delivery_;
  LastingProblem problem_;
  std::string warning_;
  ptrdiff_t kept_ = 0;  // servers in the last list that only count because they accept connections
};

ExitCode Feed::Run() {
  const TimePoint start = context_.clock.Now();
  const Duration limit = context_.timeout_given ? context_.timeout : Duration::Max();
  while (context_.output.data_written()) {
    const Duration left = start + limit - context_.clock.Now();
    if (left < Duration::Millis(1)) {
      return context_.output.Fail(
          {ExitCode::kTimedOut, "stopped after " + FormatSpan(limit), "", ""});
    }
    // If that time has passed, the agent gave no list.
    const TimePoint now = context_.clock.Now();
    const Duration until_steady = flaps_.next() > now ? flaps_.next() - now : Duration::Max();
    const std::optional<Failure> failure =
        Read(std::min({left, delivery_.patience(), until_steady}));
    if (failure) {
      const bool is_final = failure->exit == ExitCode::kUsage ||
                            failure->exit == ExitCode::kNotPermitted ||
                            failure->exit == ExitCode::kInterrupted;
      if (is_final || options_.once) return context_.output.Fail(*failure);
      problem_.Found(*failure);
    } else {
      problem_.Over();
    }
    const bool is_done = delivery_.Run();
    if (options_.once) return is_done ? ExitCode::kOk : ExitCode::kError;
  }
  return ExitCode::kError;
}

std::optional<Failure> Feed::Read(Duration longest) {
  const auto answer = reader_.Next(longest);
  if (!answer.ok()) return answer.failure();
  WarnOfKept(*answer);
  return Deliver(*answer);
}

void Feed::WarnOfKept(const api::ServicesAnswer& answer) {
  const ptrdiff_t kept = std::count_if(
      answer.services.begin(), answer.services.end(),
      [](const api::ServiceAnswer& server) { return server.reason == api::kServerAccepts; });
  if (std::exchange(kept_, kept) == kept || kept == 0) return;
  context_.output.Talk(
      "warning: members are missing, but " + std::to_string(kept) + " of their servers " +
      (kept == 1 ? "accepts connections and stays" : "accept connections and stay"));
}

std::optional<Failure> Feed::Deliver(const api::ServicesAnswer& answer) {
  std::vector<Instance> instances = ReadInstances(answer);
  std::vector<Instance> up = instances;
  if (options_.kind != "prometheus") {
    std::erase_if(up, [](const Instance& each) { return each.is_draining; });
  }
  // Prometheus and the socket of HAProxy take a change without a reload.
  if (!WantsDraining()) instances = up = WithoutFlapping(std::move(up));
  if (up.empty() && !options_.allow_empty) return NobodyIsUp();
  Result<std::string> text = Render(up);
  if (!text.ok()) return text.failure();
  delivery_.Take(*std::move(text), std::move(instances));
  return std::nullopt;
}

std::vector<Instance> Feed::WithoutFlapping(std::vector<Instance> up) {
  FlapFilter::Choice choice = flaps_.Choose(context_.clock.Now(), std::move(up));
  for (const Instance& each : choice.began_to_flap) {
    context_.output.Talk("warning: " + each.service + " at " + each.address.ToString() +
                         " comes and goes; while another instance is steady, it is left out until "
                         "it has been up for " +
                         FormatSpan(FlapFilter::kSteadyAfter));
  }
  return std::move(choice.listed);
}

Result<std::string> Feed::Render(const std::vector<Instance>& up) {
  if (template_) {
    FeedTemplate::Rendering rendering = template_->Render(up);
    WarnOnce(rendering.warning);
    return std::move(rendering.text);
  }
  if (options_.kind == "nginx") return NginxServers(up);
  if (options_.kind == "hosts") {
    std::set<std::string> left_out;
    std::string text = HostsLines(up, options_.allow_dots ? nullptr : &left_out);
    WarnOnce(left_out.empty() ? ""
                              : "names such as '" + *left_out.begin() +
                                    "' are left out, because they could be those of other hosts; "
                                    "--allow-dots writes them");
    return text;
  }
  if (options_.kind == "haproxy") {
    return HaproxyBackend(options_.service, up, !options_.haproxy_socket.empty());
  }
  // The same answer as for Prometheus itself.
  Result<api::Response> targets =
      Call(context_, "GET",
           "/v1/sd/prometheus?service=" + api::Client::EscapePath(options_.service) +
               TagQuery(options_));
  if (!targets.ok()) return targets.failure();
  const std::string list(Trim(targets->body));
  // The last instance can have ended since the agent's last answer.
  if (list == "[]" && !options_.allow_empty) return NobodyIsUp();
  return list + "\n";
}

}  // namespace

std::optional<Failure> CheckFeed(const FeedOptions& options) {
  const std::string& kind = options.kind;
  if (IsTemplate(kind)) {
    if (const auto own = ReadTemplate(kind); !own.ok()) return own.failure();
    if (std::error_code error; std::filesystem::equivalent(kind, options.to, error)) {
      return Failure{ExitCode::kUsage, "--to names the template itself: " + options.to,
                     "the list would overwrite it", "write the list to another file"};
    }
  } else if (std::find(kKinds.begin(), kKinds.end(), kind) == kKinds.end()) {
    return Failure{ExitCode::kUsage, "unknown kind of file: '" + kind + "'",
                   DidYouMean(kind, kKinds),
                   "use nginx, haproxy, prometheus, hosts, or the path of a template"};
  }
  if (kind == "haproxy" && options.service.find_first_of("*?[") != std::string::npos) {
    return Failure{ExitCode::kUsage, "haproxy needs the name of one service",
                   "its backend gets this name", "run 'muster feed' for each service"};
  }
  if (!options.haproxy_socket.empty() && kind != "haproxy") {
    return Failure{ExitCode::kUsage, "--haproxy-socket is only for haproxy", "",
                   "muster feed haproxy --service " + options.service + " --haproxy-socket " +
                       options.haproxy_socket};
  }
  if (options.to.empty() && (options.haproxy_socket.empty() || options.once)) {
    return Failure{ExitCode::kUsage, "--to is missing", "it names the file to write",
                   "--to FILE, or --to - for standard output"};
  }
  if (!options.check.empty() && (options.to.empty() || options.to == "-")) {
    return Failure{ExitCode::kUsage, "--check needs a file", "it runs before that file is replaced",
                   "--to FILE"};
  }
  return std::nullopt;
}

ExitCode RunFeed(Context& context, const FeedOptions& options) {
  if (const auto failure = CheckFeed(options)) return context.output.Fail(*failure);
  std::optional<FeedTemplate> own;
  if (IsTemplate(options.kind)) {
    Result<FeedTemplate> parsed = ReadTemplate(options.kind);
    if (!parsed.ok()) return context.output.Fail(parsed.failure());
    own = *std::move(parsed);
  }
  return Feed(context, options, std::move(own)).Run();
}

}  // namespace muster::cli
