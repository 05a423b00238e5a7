# Sourced by scripts/test: runs test executables, builds and checks side by side, each in its own session.
# A test job is named SUITE, or SUITE-PART for a part of a suite. Jobs start in the order in which they were added.

. "$ROOT/scripts/lib/test-results.sh"

LOGS="$STATE/tests"
PROGRESS_SECONDS=30
queue=() next_progress=$PROGRESS_SECONDS done_count=0 compiler=''
declare -A kinds=() lanes=() needs=() commands=() starts=() results=() running=() slots=() may_be_empty=()

# begin_jobs: also starts the compiler server that the builds share.
begin_jobs() {
    mkdir -p "$LOGS"
    trap stop_jobs EXIT
    trap 'exit 130' INT
    trap 'exit 143' TERM HUP
    pipe=broker-build-$$-$RANDOM
    # shellcheck disable=SC2016
    setsid bash -c '. "$0"; compiler_server "$1"' "$ROOT/scripts/lib/build.sh" "$pipe" >/dev/null 2>&1 </dev/null &
    compiler=$!
    disown
}

# add_job KIND LANE NAME NEEDS COMMAND...
#   KIND   test, or step for a build or a check
#   LANE   foreground; alone, which fills the foreground; background, which gets only CPU time that is left over; or
#          timers, for one job at a time that mostly waits. It does not start beside a job that runs alone.
#          either is foreground or timers, whichever is free first.
#   NEEDS  names of jobs that must succeed first; a name that was not added is ignored
add_job() {
    local name=$3
    [ -z "${kinds[$name]:-}" ] || die "two jobs are named $name; give each check and scenario a name of its own"
    kinds[$name]=$1 lanes[$name]=$2 needs[$name]=$4
    printf -v "commands[$name]" '%q ' "${@:5}"
    queue+=("$name")
    rm -f "$LOGS/$name.xml" "$LOGS/${name%%-*}.log"
}

# Runs in the job's session. Linux shares CPU time between sessions first, so a session has a priority of its own.
job_main() {
    local lane=$1 times=$2 code=0
    shift 2
    if [ "$lane" = background ]; then
        # Without root, the kernel accepts one such change in 100 ms.
        for _ in {1..10}; do
            [ -w /proc/self/autogroup ] || break
            { echo 19 >/proc/self/autogroup; } 2>/dev/null && break
            sleep 0.1
        done
        set -- nice -n 19 "$@"
    fi
    "$@" || code=$?
    LC_ALL=C times >"$times"
    return $code
}

start_job() {
    local name=$1 command
    eval "command=(${commands[$name]})"
    # A test that builds something must not depend on this server, which may have exited when it was idle.
    [ "${kinds[$name]}" = test ] || command=(env BROKER_COMPILER="$pipe" "${command[@]}")
    setsid bash -c "$(declare -f job_main); job_main \"\$@\"" "$name" "${lanes[$name]}" "$LOGS/$name.times" \
        "${command[@]}" >"$LOGS/$name.log" 2>&1 </dev/null &
    running[$!]=$name starts[$name]=$SECONDS
}

# Sets $readiness to ready, to waiting, or to impossible if a job that this one needs has failed.
check_needs() {
    local need
    readiness=ready
    for need in ${needs[$1]}; do
        case ${kinds[$need]:+${results[$need]:-pending}} in
            pending) readiness=waiting ;;
            failed) readiness=impossible; return ;;
        esac
    done
}

start_ready_jobs() {
    local name lane size readiness waiting=()
    local -A free=([foreground]=${slots[foreground]} [background]=${slots[background]} [timers]=1)
    for name in "${running[@]}"; do
        lane=${lanes[$name]/alone/foreground} size=1
        [ "${lanes[$name]}" != alone ] || size=${slots[foreground]} free[timers]=0
        free[$lane]=$((free[$lane] - size))
    done
    for name in "${queue[@]}"; do
        check_needs "$name"
        if [ "$readiness" = impossible ]; then
            results[$name]=failed
            problems+=("$name: not run, because a job that it needs failed")
            continue
        fi
        if [ "${lanes[$name]}" = either ]; then
            for lane in timers foreground; do
                [[ $readiness != ready || ${free[$lane]} -le 0 ]] || lanes[$name]=$lane
            done
            [ "${lanes[$name]}" != either ] || { waiting+=("$name"); continue; }
        fi
        lane=${lanes[$name]/alone/foreground} size=1
        [ "${lanes[$name]}" != alone ] || size=${slots[foreground]}
        [[ ${lanes[$name]} != alone || $readiness == waiting ]] || free[timers]=0
        # A job that does not fit yet keeps its place, so that later ones cannot starve it.
        [ "$readiness" = waiting ] || free[$lane]=$((free[$lane] - size))
        if [[ "$readiness" == ready && ${free[$lane]} -ge 0 ]]; then start_job "$name"; else waiting+=("$name"); fi
    done
    queue=("${waiting[@]}")
}

collect_job() {
    local session=$1 name=${running[$1]} code=0 failed_before=$failed times
    wait "$session" || code=$?
    times="$((SECONDS - starts[$name])) s"
    if [ "${kinds[$name]}" = test ]; then
        # Only here is the CPU time complete: a build uses compilers that are not its children.
        times+=$(awk -F '[ms ]' 'END { printf " (%.0f s of CPU)", ($1 + $4) * 60 + $2 + $5 }' \
            "$LOGS/$name.times" 2>/dev/null || true)
        check_leftovers "$name" "$session"
        count_tests "$name" "$code" "$times" "${may_be_empty[$name]:-}"
    else
        kill_session "$session"
        count_step "$name" "$code" "$times"
    fi
    rm -f "$LOGS/$name.times"
    unset "running[$session]"
    done_count=$((done_count + 1))
    if [ "$failed" -eq "$failed_before" ]; then results[$name]=passed; else results[$name]=failed; fi
}

show_progress() {
    local name list=''
    for name in "${running[@]}"; do
        list+=", $name ($((SECONDS - starts[$name])) s)"
    done
    printf '   %d:%02d  %d jobs done, %d waiting; running%s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$done_count" \
        ${#queue[@]} "${list#,}"
    next_progress=$((SECONDS + PROGRESS_SECONDS))
}

# run_jobs [NAME]...: runs the queue until these jobs have ended, or all. Fails as soon as one of the named jobs fails.
run_jobs() {
    local session name pending
    start_ready_jobs
    while [ ${#running[@]} -gt 0 ]; do
        sleep 0.5 # Each pause starts a process, so ten a second take 2% of two cores.
        for session in "${!running[@]}"; do
            kill -0 "$session" 2>/dev/null && continue
            collect_job "$session"
            start_ready_jobs
        done
        pending=''
        for name in "$@"; do
            [ "${results[$name]:-}" != failed ] || return 1
            [ -n "${results[$name]:-}" ] || pending=1
        done
        [[ $# -eq 0 || -n $pending ]] || return 0
        [ $SECONDS -lt $next_progress ] || show_progress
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
    # Otherwise the shell prints a notice for each job that it sees killed before it exits.
    disown -a
    for session in "${!running[@]}" $compiler; do
        kill_session "$session"
    done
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
