#!/bin/bash
# Runs the server without exec. SIGTERM ends only this script, and bash ignores SIGQUIT.
"$@"
