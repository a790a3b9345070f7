#!/bin/bash
# Restarts a server that exits successfully, unless this script itself has received SIGTERM.
set -e
trap 'kill "$server"; wait "$server"; exit' TERM
for _ in {1..5}; do
  "$@" &
  server=$!
  wait "$server"
done
