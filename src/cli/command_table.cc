#include "src/cli/command_table.h"

namespace muster::cli {

const CommandText kProgramText = {
    "muster", "", "shows which hosts of a cluster are alive, which failed, and which left",
    R"(  muster agent --join 10.0.0.7          run an agent, and join through any member
  muster members                        list the members
  muster members --status failed        list only the members that failed
  muster wait --for 'count>=3'          wait until three members are alive
  muster history --since 1h             explain what happened in the last hour
  muster events -o jsonl                print changes as they happen, as JSON
  muster send cache.drop user:7         send an event to all members
  muster run --service web:80 -- ./web  run a program, and let all members find it
  muster sim --members 500 --loss 5%    simulate a cluster of this size and packet loss
)",
    R"(Exit codes:
  0 ok; 1 error; 2 wrong usage; 3 unknown name, or a check failed; 4 timed out;
  5 cannot reach the agent; 6 not permitted; 130 interrupted
)"};

const CommandText kAgentText = {
    "agent", "", "run an agent; each host needs one",
    R"(  muster agent                                           start the first agent of a cluster
  muster agent --join 10.0.0.7                           join a cluster through any member
  muster agent --advertise 127.0.0.2 --join 127.0.0.1    start a second agent on this host
  muster agent --tag role=web --tag zone=a --config /etc/muster.toml
)",
    R"(Each flag has an environment variable, shown in brackets. In a variable, commas separate
several values. You can also write the flags into a config file (--config), in TOML:
  advertise = "10.0.0.7"
  join = ["10.0.0.8", "db-1"]
  [tags]
  role = "web"
Flags override environment variables; both override the config file. 'muster config check' finds
the mistakes in such a file.

Signals:
  SIGTERM, SIGINT   leave the cluster, then stop; a second signal stops at once
  SIGQUIT           stop at once, without leaving
  SIGHUP            open the log file again; read the files of --key-file, --http-tokens,
                    --tls-cert and --tls-key again, and tags and log level from the config file

With --on-isolation exit, the agent ends with exit code 5 when no other member answers.
)"};

const CommandText kMembersText = {"members", "[NAME-GLOB]", "list the members and their status",
                                  R"(  muster members                             list all members
  muster members 'web-*' --status alive      filter by name and status
  muster members --tag 'role=web|db' -o name
  muster members --status alive --expect 5   exit code 3 unless exactly five members are alive
  muster members --watch                     keep the list on the screen
)",
                                  R"(Members that failed or left stay in the list for 24 hours.

--watch runs until you interrupt it, or until --timeout (exit code 4). On a terminal it shows the
table anew each second, failed members first, and cuts it to the size of the window. Elsewhere it
first prints all members. At each change it then prints:
  -o table, wide   the whole table
  -o json          the whole list
  -o jsonl         the members that changed; a member that was removed has "gone": true
  -o name          the names of the members that changed
)"};

const CommandText kMemberText = {
    "member", "NAME", "show all details of one member",
    R"(  muster member web-1
  muster member 0f3a5c77e1d24b6f8a90b1c2d3e4f506    find it by its host id
  muster member web-1 -o json
)",
    R"(If no member has this name, the exit code is 3. If two live members have it, the exit code is
1, and the error lists their ids.
)"};

const CommandText kStatusText = {"status", "",
                                 "show the agent's state, and whether its peers agree with it",
                                 R"(  muster status
  muster status --check && echo fine        for scripts: exit code 3 if something is wrong
  muster status -o json
)",
                                 R"(--check passes if:
  - the agent is ready, and has joined or is the first of its cluster
  - it is not isolated and not on probation
  - no peer has had another list of members for 15 s
Some problems are reported, but do not fail the check: a failing datastore, members that do not
encrypt, and hosts that call with another key.
)"};

const CommandText kJoinText = {
    "join", "ADDR...", "join through these peers, while the agent is running",
    R"(  muster join 10.0.0.7
  muster join 10.0.0.7:7946 db-1.example.net
  muster join 10.0.0.7 --key-file cluster.key        first give the key of that cluster to the agent
)",
    R"(Prints one line for each address. If none of them works, the exit code is 1.

With --key-file, the agent saves the key in its own key file. If it began without a key, it restarts
itself. Only the agent's user can do that, on the agent's host.
)"};

const CommandText kLeaveText = {"leave", "", "make the agent leave the cluster and stop",
                                R"(  muster leave
  muster leave --agent /var/lib/muster/127.0.0.2_7946/agent.sock
)",
                                R"(Prints how many peers confirmed that the agent leaves.
)"};

const CommandText kReloadText = {
    "reload", "", "let the agent read its files again",
    R"(  muster reload
)",
    R"(The agent reads its keys, tokens and certificate, and the tags and log level of its config
file. SIGHUP does the same, but this command waits until it is done. If a file is wrong, its old
values stay in use, and the exit code is 1. A warning names settings that need 'muster restart'.
)"};

const CommandText kRestartText = {
    "restart", "", "replace the running agent by the installed program",
    R"(  muster restart
  muster restart && muster wait --for agree    on one host after the other, after an upgrade
)",
    R"(The agent keeps its process id, its identity and its open ports, so no other member sees it
leave. It uses the same flags as before, and reads the config file again.

The new program first checks the settings. If it does not start, the old program runs on, and
the exit code is 1. Programs that read events from this agent must connect again.

The command waits up to 10 s for the agent to be back in its cluster, and warns if it is not. If
the agent has ended, the exit code is 1.
)"};

const CommandText kForceLeaveText = {
    "force-leave", "NAME", "mark failed members as left",
    R"(  muster force-leave web-9              mark it as left
  muster force-leave web-9 --prune      also remove it from the list
  muster force-leave 'ci-*' --prune     all that match, and have failed or left
)",
    R"(A name means the dead members that have it, and a pattern never means a live one. If only a
live member has the name, the command is refused without --evict (exit code 1). If nothing
matches, the exit code is 3.
)"};

const CommandText kWaitText = {"wait", "--for CONDITION", "wait until a condition holds",
                               R"(  muster wait --for 'count>=3' --timeout 30s
  muster wait --for alive=web-1
  muster wait --for 'service=web>=2'
  muster wait --for failed=web-1 --timeout 1m
  muster wait --for agree
)",
                               R"(Conditions:
  count>=N          at least N members are alive or suspect; you can also use ==, <=, > and <
  service=NAME>=N   the service is up at least N times; you can also use ==, <=, > and <
  alive=NAME        the member is alive; 'suspect' is not enough; the member can still be unknown
  failed=NAME       the member failed; if the name is unknown, the exit code is 3
  left=NAME         the member left; if the name is unknown, the exit code is 3
  agree             all peers that the agent hears from have the same list of members
Write a condition with > or < in quotes. Otherwise the shell takes the rest for the name of a file.
NAME can be a host id. If the condition does not hold within --timeout (10s), the exit code is 4.

The result is printed on standard error. With -o json, the agent's answer is printed on standard
output.
)"};

const CommandText kReachabilityText = {"reachability", "",
                                       "probe every live member, and list those that do not answer",
                                       R"(  muster reachability
  muster reachability -o name     print only the names of the members that do not answer
)",
                                       R"(If a member does not answer, the exit code is 3.
)"};

const CommandText kPageText = {
    "page", "", "print how to open the cluster in a browser",
    R"(  muster page
)",
    R"(The page says what is wrong, and shows the life of each member. Every agent has it.

If the agent listens on TCP (--http), this prints the address of the page. Otherwise it prints an
'ssh' command. Run that on the computer where your browser is.

Through that tunnel, every user of that computer can read all that the agent knows. Nobody can
change anything.
)"};

const CommandText kKeysListText = {"keys list", "", "show which keys each member has",
                                   R"(  muster keys list
  muster keys list -o json
)",
                                   R"(It shows the ids of keys, never the keys.
  SENDS WITH   the key that the member encrypts with
  KEYS         all keys that it accepts
If a member does not answer, its status is shown.
Lines with 'open:' say what the keys do not protect yet.
)"};

const CommandText kKeysAddText = {
    "keys add", "[-]", "give another key to all members",
    R"(  muster keys add                   make a new key, and print its id
  muster keys add - < new-key       add the key in this file, as 'muster keygen' prints it
)",
    R"(Members accept the key from now on, but do not send with it. For that, run 'muster keys use'.
'muster keys rotate' does all steps for you.

Do not use this after a key has leaked: see 'muster keys replace'.
)"};

const CommandText kKeysUseText = {
    "keys use", "KEY-ID", "make all members send with this key",
    R"(  muster keys use 5e6f7a8b
)",
    R"(This is refused if a member lacks the key, or if members are missing.
With --force, missing members are cut off until they get the key file of another member.
)"};

const CommandText kKeysRemoveText = {
    "keys remove", "KEY-ID", "remove a key from all members",
    R"(  muster keys remove 1a2b3c4d
)",
    R"(This is refused if a member sends with the key, or if members are missing.
With --force, missing members are cut off until they get the key file of another member.
)"};

const CommandText kKeysRotateText = {"keys rotate", "",
                                     "replace the key of the cluster by a new one",
                                     R"(  muster keys rotate
  muster keys rotate --force    also if members are missing; they are cut off
)",
                                     R"(A rotation makes a new key, and passes three gates:
  1. All members have the new key.
  2. All members send with it.
  3. No member needs the old key, so it is removed.
At each moment all members understand each other. If a member cannot follow, the command names it
and stops. Run it again, on any host, to go on.

Failed members can come back with the old key. So the rotation does not begin while members are
missing. Start them, or remove them with 'muster force-leave'.

Do not use this after a key has leaked: the thief can be a member, and gets the new key too. Use
'muster keys replace' then.
)"};

const CommandText kKeysReplaceText = {
    "keys replace", "-", "shut out somebody who has the key",
    R"(  muster keys replace - < new.key            on each of your hosts
  muster keys replace - --force < new.key    at the end, if only strangers and dead hosts are left
)",
    R"(Make the key with 'muster keygen', and copy it to your hosts in a safe way, such as scp.
It never travels between the agents.

Each call names the members that still need the key, and exits with 3. The call on the last host
switches all members to the new key, removes all other keys, says 'done', and exits with 0.

An agent that restarts before the end needs the command again.
)"};

const CommandText kPresenceListText = {
    "presence list", "", "list the rows of the datastore, one for each host",
    R"(  muster presence list
  muster presence list -o wide
  muster presence list -o name
)",
    R"(The rows only help hosts find each other. They never decide who is alive.
  AGE       time since the host refreshed its row
  EXPIRES   time until the row is removed, unless the host refreshes it
  STATUS    what this agent knows of the host; 'unknown' if it is not in the list of members
If the datastore fails, the exit code is 1.
)"};

const CommandText kPresencePurgeText = {
    "presence purge", "NAME", "remove a host's rows from the datastore",
    R"(  muster presence purge web-9
  muster presence purge 0f3a5c77e1d24b6f8a90b1c2d3e4f506    find it by its host id
)",
    R"(Use this for a host that will not come back. Without it, the row stays until it expires.
The list of members does not change; 'muster force-leave' changes it. An agent that still runs
writes its row again within 30 s. If there is no such row, the exit code is 3.
)"};

const CommandText kSimText = {
    "sim", "", "simulate a cluster with your settings, packet loss and faults",
    R"(  muster sim --members 500 --loss 5% --slow 3 --crash 2 --tolerance 4s --duration 5m
  muster sim --members 200 --crash 20 --report crashes.html     also write a page with plots
  muster sim --scenario rack-fails.toml -o json
)",
    R"(The simulation runs the agent's own protocol, in virtual time. It shows how fast crashes are
detected, which members are wrongly reported as failed, and how much traffic there is. Runs are
reproducible: the same flags give the same output. 'First knew' is the time until one member has
reported an event, 'All knew' the time until all members have.

The members are n0, n1, n2 ... All join through the first three. The clock starts 5 s after all
members know each other.
  --crash   makes members crash at random times
  --slow    makes members block again and again, as on a hanging disk: their input and output stand
            still for 0.25 to 1.5 tolerances, while their timers run. Reports about slow members
            are counted separately.

A scenario file is TOML. It can set members, duration, loss, seed, latency, profile, tolerance and
period; flags override it. Then it lists events:
  [[event]]
  at = "10s"
  do = "crash"
  members = ["n3", "n5-n7"]

  do          other keys                       effect
  crash       members                          the process is killed
  power-off   members                          the whole host is gone
  restart     members, lost-disk = true        the process starts again
  pause       members                          the process stands still until 'resume'
  block       members                          input and output stand still until 'unblock'
  cpu         members, share = "2%"            the process gets less CPU time
  loss        loss = "5%", members, direction  packets get lost; direction is in, out or both
  cut         from, to, transport = "udp"      'from' cannot reach 'to'
  partition   groups = [["n0-n9"], ["n10"]]    the groups cannot reach each other
  heal                                         ends all cuts and partitions
  leave       members                          the members leave the cluster
  join        count = 5                        new members join

100 members for 10 minutes take about a second. 10,000 members take some minutes, and some GiB of
memory. The limit is 60,000,000 member-seconds: members times seconds.
)"};

const CommandText kExplainText = {
    "explain", "", "show what your settings mean: detection times, traffic, memory",
    R"(  muster explain --members 500
  muster explain --config /etc/muster.toml --members 2000
  muster explain --profile wan --tolerance 2s --loss 3%     warns if settings do not fit together
)",
    R"(Takes the flags of 'muster agent', also from the environment and from --config. Each figure
comes with its formula. No agent is needed. 'muster sim' tries out what this command calculates.
)"};

const CommandText kKeygenText = {
    "keygen", "", "print a new key for a cluster",
    R"(  muster keygen
  (umask 077; muster keygen > cluster.key)    write it into a file that nobody else can read
  muster agent --key-file cluster.key         on each host, with a copy of this file
)",
    R"(All members of a cluster have the same key. Without it, nobody can read what they say, join
them, or forge a message. The agent refuses a key file that other users can read.
)"};

const CommandText kCompletionText = {"completion", "SHELL",
                                     "print the completion for bash, zsh or fish",
                                     R"(  muster completion bash > /etc/bash_completion.d/muster
  source <(muster completion bash)                  for this shell; zsh does the same
  muster completion fish > ~/.config/fish/completions/muster.fish
)",
                                     R"(The Debian package installs it for all three shells.

With '--' and the words of a command line, it prints what the last word can become.
)"};

const CommandText kManText = {
    "man", "[COMMAND]", "print the manual page of a command",
    R"(  muster man members | man -l -
  muster man --to /usr/local/share/man/man1    write the pages of all commands
)",
    R"(The Debian package installs all pages: 'man muster', 'man muster-members'.
)"};

// The commands that explain: why a member failed, and what is wrong with this host.

const CommandText kWhyText = {
    "why", "NAME", "say why a member failed, and who could not reach it",
    R"(  muster why db-2
  muster why db-2 -o wide      also earlier silences
  muster why db-2 -o json
)",
    R"(The first line says the cause. Then come the last changes, and what each member has tried:
  TRIED BY        a member that could not reach it
  LAST ANSWER     when it last answered that member
  UDP, TCP        probes without an answer, and what came back. TCP 'refused' means that the host
                  runs, but its agent does not. 'accepted, then silent' means that the agent hangs.
  THROUGH OTHERS  members that probed it for that member
  OTHERS SAY      what the other members answered when they were asked
Times are in UTC. The command asks all members. Their evidence is lost when they restart. If the
name is unknown, the exit code is 3.
)"};

const CommandText kDoctorText = {
    "doctor", "", "check this host: network, clock, disk, datastore, versions",
    R"(  muster doctor
  muster doctor -o json
  muster doctor && echo fine
)",
    R"(The agent and up to five other members probe each other over UDP and TCP. If a check finds a
problem, it names a remedy, and the exit code is 3.
)"};

}  // namespace muster::cli
