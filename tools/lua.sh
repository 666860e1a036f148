#!/usr/bin/env bash
# lua.sh: prints the path of Lua 5.1, the language of Argo CD's health checks, and installs it if it is missing.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

command -v lua5.1 > /dev/null || "$TOOLS/apt.sh" lua5.1
command -v lua5.1
