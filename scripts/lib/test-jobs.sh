# Sourced by scripts/test: runs xunit executables side by side and adds up their results.
# A job is named SUITE, or SUITE-N for one shard of a suite. Each runs in its own session.

. "$ROOT/scripts/lib/test-skips.sh"

LOGS="$STATE/tests"
declare -A job_names=() job_starts=() builds=()
passed=0 failed=0 skipped=0 problems=() finished=()

# begin_jobs CONCURRENCY SECONDS FILTER: with a filter, a job may run no test.
begin_jobs() {
    max_jobs=$1 job_limit=$2 job_filter=$3
    mkdir -p "$LOGS"
    trap stop_jobs EXIT
    trap 'exit 130' INT
    trap 'exit 143' TERM HUP
}

# limit_jobs CONCURRENCY: applies to the jobs that start from now on.
limit_jobs() {
    max_jobs=$1
}

# start_job NAME COMMAND...: blocks while the maximum number of jobs is running.
start_job() {
    local name=$1
    shift
    wait_for_jobs $((max_jobs - 1))
    rm -f "$LOGS/$name.xml" "$LOGS/${name%-*}.log"
    setsid timeout -k 10 "$job_limit" "$@" -longRunning 60 -result-xml "$LOGS/$name.xml" \
        >"$LOGS/$name.log" 2>&1 </dev/null &
    job_names[$!]=$name job_starts[$!]=$SECONDS
}

# start_build NAME COMMAND...: a job that builds what later suites need. Its failure ends the run.
start_build() {
    local name=$1
    shift
    wait_for_jobs $((max_jobs - 1))
    setsid "$@" >"$LOGS/$name.log" 2>&1 </dev/null &
    job_names[$!]=$name job_starts[$!]=$SECONDS builds[$!]=1
    echo "== building the $name (see $LOGS/$name.log)"
}

# wait_for_jobs N: collects jobs until at most N are running.
wait_for_jobs() {
    while [ ${#job_names[@]} -gt "$1" ]; do
        collect_ended
    done
}

wait_for_builds() {
    while [ ${#builds[@]} -gt 0 ]; do
        collect_ended
    done
}

collect_ended() {
    local session
    sleep 0.1
    for session in "${!job_names[@]}"; do
        kill -0 "$session" 2>/dev/null && continue
        if [ -n "${builds[$session]:-}" ]; then collect_build "$session"; else collect_job "$session"; fi
    done
}

# Zombies have exited; in a container without an init process nothing reaps them.
live_processes() {
    ps -o pid=,stat=,args= -s "$1" | awk '$2 !~ /^[ZX]/' | cut -c 1-150 || true
}

kill_session() {
    live_processes "$1" | awk '{print $1}' | xargs -r kill -9 2>/dev/null || true
}

stop_jobs() {
    local session
    for session in "${!job_names[@]}"; do
        kill_session "$session"
    done
}

# Counts a failure that no test reported.
fail_job() {
    failed=$((failed + 1))
    problems+=("$1: $2")
    echo "   $1: $2"
}

check_leftovers() {
    local name=$1 session=$2 deadline=$((SECONDS + 5))
    # A process that was just killed needs a moment to exit.
    while [ -n "$(live_processes "$session")" ]; do
        if [ $SECONDS -ge $deadline ]; then
            fail_job "$name" "left processes behind"
            live_processes "$session"
            kill_session "$session"
            return
        fi
        sleep 0.1
    done
}

collect_build() {
    local session=$1 name=${job_names[$1]}
    if ! wait "$session"; then
        tail -60 "$LOGS/$name.log" >&2
        die "the build of the $name failed"
    fi
    kill_session "$session"
    unset "job_names[$session]" "builds[$session]"
    echo "== the build of the $name ended after $((SECONDS - job_starts[$session])) s"
}

collect_job() {
    local session=$1 name=${job_names[$1]} code=0 summary
    local suite=${name%-*} log="$LOGS/$name.log"
    wait "$session" || code=$?
    check_leftovers "$name" "$session"
    unset "job_names[$session]"
    finished+=("$name")

    summary=$(grep -a "^ *$suite  Total: " "$log" | tail -1 || true)
    if [ -n "$summary" ]; then
        count_job "$name" "$summary" $((SECONDS - job_starts[$session])) "$code"
        return
    fi
    tail -60 "$log"
    case $code in
        124 | 137) fail_job "$name" "timed out after $job_limit s" ;;
        *) fail_job "$name" "crashed with exit code $code (see $log)" ;;
    esac
}

count_job() {
    local name=$1 seconds=$3 code=$4 total errors failures skips not_run
    # "Total: N, Errors: N, Failed: N, Skipped: N, Not Run: N, Time: ...", or only "Total: 0".
    read -r total errors failures skips not_run _ <<<"$(tr -c '0-9' ' ' <<<"${2#*Total:}")"
    local bad=$((errors + failures)) good=$((total - failures - skips - not_run))
    if [ $bad -gt 0 ]; then
        # Lines that start with % are librdkafka's log.
        grep -avE '^ *(Discover|Starting:|Finished:|=== TEST|%[0-7]\|)' "$LOGS/$name.log"
        problems+=("$name: $bad failed")
    fi
    echo "== $name: $good passed, $bad failed, $((skips + not_run)) skipped in $seconds s"
    passed=$((passed + good)) failed=$((failed + bad)) skipped=$((skipped + skips + not_run))
    if [ "$total" -eq 0 ] && [ -z "$job_filter" ]; then
        fail_job "$name" "ran no test"
    elif [ "$code" != 0 ] && [ $bad -eq 0 ] && [ "$total" -gt 0 ]; then
        fail_job "$name" "exited with code $code"
    fi
}

# Seconds and name of each test, slowest first.
write_durations() {
    local name
    for name in "${finished[@]}"; do
        grep -aos '<test [^>]*' "$LOGS/$name.xml" || true
    done | sed -nE 's/.* name="([^"]*)".* time="([^"]*)".*/\2\t\1/; s/\\?&quot;/"/g; p' \
        | LC_ALL=C sort -gr >"$LOGS/durations.tsv"
}

# Waits for all jobs, repeats their failures, and prints the totals. Fails if anything failed.
finish_jobs() {
    local name
    wait_for_jobs 0
    write_durations
    for name in "${finished[@]}"; do
        [ "$name" = "${name%-*}" ] || cat "$LOGS/$name.log" >>"$LOGS/${name%-*}.log"
        grep -a -A 8 ' \[FAIL\]$' "$LOGS/$name.log" | cut -c 1-300 || true
    done
    if [ $((passed + failed + skipped)) -eq 0 ]; then
        echo "no test's name contains: $job_filter (tests of the full tier need --full)"
        failed=1
    fi
    local results=("${finished[@]/#/$LOGS/}")
    report_skips "${results[@]/%/.xml}"
    [ ${#problems[@]} -eq 0 ] || printf 'failed: %s\n' "${problems[@]}"
    echo "== finished in $SECONDS s"
    echo "$passed passed, $failed failed, $skipped skipped"
    [ $failed -eq 0 ]
}
