#include "src/cli/service_commands.h"

namespace muster::cli {
namespace {

const CommandText kServicesText = {
    "services", "[NAME-GLOB]", "list the programs that run on the members",
    R"(  muster services                           list all services; problems come first
  muster services web -o address            the IP:PORT of each 'web' that is up
  muster services web:8080                  only those that listen on this port
  muster services --status down -o wide     what is down, and why
  muster services web --status up --expect 3
)",
    R"(A service is a program that 'muster run' has started, or that was registered in another way.
  up         it answers its check
  draining   it answers, but will stop soon: send it no new clients
  down       its check fails, it has ended, or its host is gone; it is listed for ten minutes
  unknown    its host runs a later version, and says what this agent cannot read

-o name prints each name once. -o address prints those that are up, unless you use --status.

--watch runs until you interrupt it, or until --timeout (exit code 4). At each change it prints the
whole list again, but with -o jsonl only what changed.
)"};

const CommandText kOwnerText = {
    "owner", "KEY", "name the one member that owns a key",
    R"shell(  muster owner nightly-backup
  [ "$(muster owner nightly-backup --settled 5s)" = "$(hostname)" ] && ./backup
  muster owner user:7 --service cache -o address    the one 'cache' for this user
  muster owner compaction --tag role=db
)shell",
    R"(Every member gives the same answer, as soon as all have the same list. Each member owns about
as many keys as any other. If a member leaves or fails, only its own keys get new owners.

This is a hint, not a lock. For some seconds after a change, two members can both believe that they
own a key. So use it to spread work, and only where it does no harm if something is done twice.

The command also says how many peers agree, and how long the list has been the same. With --settled
it waits for that (exit code 4 at --timeout). If there is no owner, the exit code is 3.
)"};

const CommandText kRunText = {
    "run", "--service NAME:PORT -- COMMAND...", "run a program, and let all members find it",
    R"(  muster run --service web:8080 -- ./server --port 8080
  muster run --service web:8080 --check http:/health --drain 5s -- ./server
  muster run --service web:80 --stop-signal QUIT -- nginx -g 'daemon off;'
  muster run --service db:5432 --check 'exec:pg_isready -q' --tag role=primary -- ./start-db
)",
    R"(The program becomes a service of this host when its first check succeeds. Then every member
shows it in 'muster services'. It is 'down' as soon as it ends or its port is closed, and after 3
other failed checks in a row. The program must stay in the foreground.

Checks:
  tcp            it accepts a connection (default)
  http:/PATH     it answers with a status from 200 to 399
  exec:COMMAND   this shell command ends with exit code 0
tcp and http connect to the address of this host that its agent advertises. So the program must
listen there, or on 0.0.0.0.

Signals:
  SIGTERM, SIGINT   the service is 'draining'; after --drain, the program gets the signal, or its
                    --stop-signal. A second signal is passed on at once
  SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH   are passed on at once, except the --stop-signal
Ctrl-C stops the program at once, because the terminal sends SIGINT to it, too.
If 'muster run' itself is killed, the program gets SIGTERM. In a systemd unit, set KillMode=mixed:
otherwise the program gets SIGTERM before the service is draining. Socket activation, Type=notify
and WatchdogSec= work as they do without 'muster run'.

The exit code is that of the program, or 128 + N after signal N. If the program cannot start, it is
127 or 126. If the agent refuses the service, the program gets SIGTERM, and the exit code is 1.
If no agent runs, the program runs all the same. 'muster run' says so, and registers it later.

With --on-isolation exit, the program is stopped when two or more members have been silent for 2.5
tolerances and no other answers (exit code 5), or when this host is evicted (exit code 6).
)"};

}  // namespace

CommandDef ServicesDef(ServicesOptions* services) {
  return {Command::kServices,
          &kServicesText,
          {{"NAME-GLOB", "", "", &services->glob},
           {"--status", "STATES",
            "only services with this status: up, draining or down; separate several with commas",
            &services->status},
           {"--tag", "K=REGEX",
            "only services whose tag K matches REGEX completely; if you repeat it, all must match",
            &services->tags},
           {"--member", "NAME", "only services on this member", &services->member},
           {"--count", "", "print only the number of services", &services->count},
           {"--expect", "N", "exit code 3 unless exactly N services are listed",
            CountSetter(&services->expect)},
           {"-w,--watch", "", "keep running, and print every change", &services->watch}}};
}

CommandDef OwnerDef(OwnerOptions* owner) {
  return {
      Command::kOwner,
      &kOwnerText,
      {{"KEY", "", "", &owner->key, Layers::kNone, true},
       {"--service", "NAME", "choose among the members where this service is up", &owner->service},
       {"--tag", "K=REGEX",
        "choose only members, or services, whose tag K matches REGEX completely; if you repeat "
        "it, all must match",
        &owner->tags},
       {"--settled", "DURATION",
        "wait until all peers agree, and nothing has changed for this time",
        SpanSetter(&owner->settled)}}};
}

CommandDef RunDef(RunOptions* run) {
  return {Command::kRun,
          &kRunText,
          {{"COMMAND", "", "", &run->command, Layers::kNone, true},
           {"--service", "NAME:PORT", "name of the service, and the port where the program listens",
            &run->service, Layers::kNone, true},
           {"--check", "CHECK", "tcp (default), http:/PATH or exec:COMMAND", &run->check},
           {"--every", "DURATION", "time between two checks; default: 2s", SpanSetter(&run->every)},
           {"--failures", "N",
            "time-outs or bad answers in a row until the service is down; default: 3",
            CountSetter(&run->failures)},
           {"--stop-signal", "SIGNAL",
            "the signal that ends the program in order, such as QUIT for nginx", &run->stop_signal},
           {"--on-isolation", "ACTION",
            "report (default) or exit: stop the program if this host is isolated or evicted",
            &run->on_isolation},
           {"--drain", "DURATION",
            "time between 'draining' and the signal that ends the program; default: 1s",
            SpanSetter(&run->drain)},
           {"--tag", "K=V", "a tag of the service; repeat it for more", &run->tags}}};
}

namespace {

const CommandText kFeedText = {
    "feed", "KIND --service NAME --to FILE", "keep a load balancer's file in step with a service",
    R"(  muster feed nginx --service web --to /etc/nginx/web.servers --exec 'nginx -s reload'
  muster feed haproxy --service web --to web.cfg --haproxy-socket /run/haproxy/admin.sock
  muster feed prometheus --service web --to /etc/prometheus/web.json
  muster feed hosts --service web --to - --once
  muster feed ./web.template --service web --to /etc/app/web.conf
)",
    R"(Runs until you interrupt it. The file has the instances that are up. It is replaced as a
whole, and only if its content changes. If somebody removes or changes it, it is back within 5 s. Of
a file that 'feed' did not write, a copy stays beside it: .NAME.before-feed

--check runs before a new file takes the place of the old one. The new file is in $NEW_FILE:
  --check 'haproxy -c -f /etc/haproxy/haproxy.cfg -f "$NEW_FILE"'

Each change is written at once. But an instance that goes down three times in a minute stays out,
until it has been up for 30 s. If all instances flap, all stay in.

While the agent is cut off, or if most members have vanished at once, the file keeps the servers
that still accept connections. If no server is left, the file stays as it is, with a warning.

nginx: 'server' lines. Include them in your configuration:
  upstream web { include /etc/nginx/web.servers; }
nginx itself stops using a server that fails (max_fails=1 fail_timeout=10s). Keep that: it helps
until the reload. For other parameters, use a template.

haproxy: a whole 'backend' with the name of the service. Give HAProxy this file after your own, with
a second '-f'. The backend has the settings of your last 'defaults' section, such as 'balance'.
With --haproxy-socket, a running HAProxy gets each change at once, without a reload. Instances that
drain finish their requests. The socket needs 'level admin'. A server that you set to 'maint' or
'drain' stays so, until you set it to 'ready'. When HAProxy starts, it reads the file.
The file then has spare servers. If they are all in use, --exec runs, and should reload HAProxy.
Without --to, write the backend yourself:
  backend web
    server-template web 1-20 0.0.0.0:80 disabled

prometheus: targets for 'file_sd_configs', with labels. 'http_sd_configs' needs no file. It asks an
agent: http://AGENT/v1/sd/prometheus?service=web

hosts: lines with IP, member and service, in a marked block. All other lines of the file stay, so it
can be /etc/hosts. dnsmasq follows such a file if its folder is named in --hostsdir.

A template is any other text file. KIND is its path, with a '/' or a '.' in it. The part between
{{each}} and {{end}} is repeated for each instance. {{each ,}} puts a comma between them.
  {{each}}
  server {{address}} weight={{tag.weight|1}};   # {{member}}
  {{end}}
The fields are {{address}} (IP:PORT), {{ip}}, {{port}}, {{member}}, {{service}} and {{tag.KEY}}, a
tag of the service. The text after '|' is used if there is no such tag. It is also used if the tag
has a character other than letters, digits and -._~:/@+,=%
)"};

}  // namespace

CommandDef FeedDef(FeedOptions* options) {
  return {
      Command::kFeed,
      &kFeedText,
      {{"KIND", "", "", &options->kind, Layers::kNone, true},
       {"--service", "NAME", "the service; except for haproxy, also a glob such as 'web-*'",
        &options->service, Layers::kNone, true},
       {"--to", "FILE", "the file to write; '-' is standard output", &options->to},
       {"--tag", "K=REGEX",
        "only instances whose tag K matches REGEX completely; if you repeat it, all must match",
        &options->tags},
       {"--exec", "COMMAND",
        "run this shell command after each change, and at the start; after a failure, it runs "
        "again; after 30 s, it is killed",
        &options->exec},
       {"--check", "COMMAND",
        "use a new file only if this shell command succeeds; the file is in $NEW_FILE",
        &options->check},
       {"--haproxy-socket", "PATH", "the 'stats socket' of a running HAProxy, to change it at once",
        &options->haproxy_socket},
       {"--allow-empty", "", "also write a list without instances", &options->allow_empty},
       {"--allow-dots", "",
        "for hosts: also write names with a dot; any member can then claim any name",
        &options->allow_dots},
       {"--once", "", "write the file, run --exec, and stop; for the first start of a server",
        &options->once}}};
}

}  // namespace muster::cli
