#!/bin/bash
# Forwards SIGTERM, and exits without waiting for the server to stop.
trap 'kill "$server"' TERM
"$@" &
server=$!
wait "$server"
