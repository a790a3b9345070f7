#!/usr/bin/env bash
# Starts a load balancer for the service 'web' in the foreground, with Debian's nginx or HAProxy.
# `muster feed` tells it where the service runs:
#
#   start.sh nginx|haproxy FOLDER ADDRESS [alone]
#   start.sh nginx /tmp/nginx 127.0.0.1:8080
#   start.sh unpack      only downloads the programs
#
# With 'alone', it keeps its first list. The programs are unpacked to ~/.cache/muster-balancer, so
# no service starts. The variables MUSTER_PROGRAM and MUSTER_AGENT choose another program and agent.
# NO_RETRIES=1 disables retries, so that tests and benchmarks see every failed connection.
set -euo pipefail
here=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")" && pwd)

unpack() {
  "$here/../unpack" muster-balancer nginx haproxy
}
if [[ $* == unpack ]]; then
  unpack
  exit
fi

if (($# < 3)) || [[ $1 != nginx && $1 != haproxy ]]; then
  printf 'usage: start.sh nginx|haproxy FOLDER ADDRESS [alone]\n' >&2
  exit 2
fi
kind=$1 folder=$2 address=$3

root=$(unpack)
libraries=("$root"/usr/lib/*-linux-gnu)

mkdir -p "$folder"
conf=$(<"$here/$kind.conf")
conf=${conf//'{address}'/$address}
conf=${conf//'{folder}'/$folder}
conf=${conf//'{user}'/$(id -un) $(id -gn)}
if [[ -n ${NO_RETRIES:-} ]]; then
  conf=${conf/retries 10/retries 0}
  conf=${conf/proxy_next_upstream error timeout/proxy_next_upstream off}
fi
printf '%s\n' "$conf" >"$folder/$kind.conf"

list=$folder/web.$kind
feed=("${MUSTER_PROGRAM:-muster}" feed "$kind" --service web --to "$list")
server=(env "LD_LIBRARY_PATH=$libraries" "$root/usr/sbin/$kind")
if [[ $kind == haproxy ]]; then
  feed+=(--haproxy-socket "$folder/haproxy.sock")
  server+=(-f "$folder/haproxy.conf" -f "$list")
else
  server+=(-p "$folder/" -c "$folder/nginx.conf" -e stderr)
fi

"${feed[@]}" --once --allow-empty # the server needs the file when it starts
[[ ${4:-} != alone ]] || exec "${server[@]}"
[[ $kind == haproxy ]] || feed+=(--exec "${server[*]} -t -q && ${server[*]} -s reload")

is_ready() {
  if [[ $kind == haproxy ]]; then
    [[ -S $folder/haproxy.sock ]]
  else
    grep -qsx "$server_pid" "$folder/nginx.pid"
  fi
}

[[ $kind == nginx ]] || rm -f "$folder/haproxy.sock"
trap 'jobs -p | xargs -r kill' EXIT
"${server[@]}" &
server_pid=$!
# The feed warns if it cannot update the server, so the server gets a minute to start.
for _ in {1..600}; do
  is_ready && break
  kill -0 "$server_pid" 2>/dev/null || exit 1
  sleep 0.1
done
"${feed[@]}" &
wait -n
