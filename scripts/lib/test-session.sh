#!/usr/bin/env bash
# usage: test-session.sh normal|lowest LOG TIMES COMMAND...
#
# Started by scripts/test as the leader of a new session. Runs the command, and writes its CPU time to TIMES.
priority=$1 log=$2 times=$3 code=0
shift 3
exec >"$log" 2>&1 </dev/null
if [ "$priority" = lowest ]; then
    # Linux shares CPU time between sessions first, so a session has a priority of its own. Without root, the kernel
    # accepts one such change in 100 ms.
    for _ in {1..10}; do
        [ -w /proc/self/autogroup ] || break
        { echo 19 >/proc/self/autogroup; } 2>/dev/null && break
        sleep 0.1
    done
    set -- nice -n 19 "$@"
fi
"$@" || code=$?
LC_ALL=C times >"$times"
exit $code
