#!/usr/bin/env bash
# Starts a gateway in the foreground, with Debian's nginx:
#
#   start.sh FOLDER PORT ORIGIN AGENT
#   start.sh /tmp/gateway 8080 http://127.0.0.1:3000 unix:/run/muster/agent.sock
#   start.sh unpack      only downloads what is missing
#
# If the packages libnginx-mod-http-lua and lua-cjson are not installed, they and nginx are unpacked
# to ~/.cache/muster-nginx. So no service starts.
set -euo pipefail
here=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")" && pwd)

if (($# != 4)) && [[ $* != unpack ]]; then
  printf 'usage: start.sh FOLDER PORT ORIGIN AGENT\n' >&2
  exit 2
fi

root=
if [[ ! -e /usr/lib/nginx/modules/ngx_http_lua_module.so ]] ||
  ! compgen -G '/usr/lib/*/lua/5.1/cjson.so' >/dev/null; then
  root=$("$here/../unpack" muster-nginx \
    nginx libnginx-mod-http-lua libnginx-mod-http-ndk lua-cjson lua-resty-core lua-resty-lrucache)
  libraries=("$root"/usr/lib/*-linux-gnu)
  export LD_LIBRARY_PATH=$libraries LUA_PATH="$root/usr/share/lua/5.1/?.lua;;"
  export LUA_CPATH="$libraries/lua/5.1/?.so;;"
fi
if [[ $* == unpack ]]; then exit; fi

folder=$1 port=$2 origin=$3 agent=$4
mkdir -p "$folder"
ln -sfn "$root/usr/lib/nginx/modules" "$folder/modules"
ln -sf "$here/entities.lua" "$folder/"
conf=$(<"$here/nginx.conf")
conf=${conf//'{port}'/$port}
conf=${conf//'{origin}'/$origin}
conf=${conf//'{agent}'/$agent}
conf=${conf//'{user}'/$(id -un) $(id -gn)}
printf '%s\n' "$conf" >"$folder/nginx.conf"
exec "$root/usr/sbin/nginx" -p "$folder/" -c "$folder/nginx.conf" -e stderr
