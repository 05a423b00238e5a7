# Sourced by scripts/lib/test-jobs.sh: counts the results of finished jobs and prints the totals.

. "$ROOT/scripts/lib/test-skips.sh"

passed=0 failed=0 skipped=0 problems=() finished=()

# Counts a failure that no test reported.
fail_job() {
    failed=$((failed + 1))
    problems+=("$1: $2")
    echo "   $1: $2"
}

# count_tests NAME EXIT-CODE TIMES MAY-BE-EMPTY
count_tests() {
    local name=$1 code=$2 log="$LOGS/$1.log" summary total errors failures skips not_run
    finished+=("$name")
    summary=$(grep -a "^ *${name%%-*}  Total: " "$log" | tail -1 || true)
    if [ -z "$summary" ]; then
        tail -60 "$log"
        case $code in
            124 | 137) fail_job "$name" "timed out after $3" ;;
            *) fail_job "$name" "crashed with exit code $code (see $log)" ;;
        esac
        return
    fi
    # "Total: N, Errors: N, Failed: N, Skipped: N, Not Run: N, Time: ...", or only "Total: 0".
    read -r total errors failures skips not_run _ <<<"$(tr -c '0-9' ' ' <<<"${summary#*Total:}")"
    local bad=$((errors + failures)) good=$((total - failures - skips - not_run))
    if [ $bad -gt 0 ]; then
        # Lines that start with % are librdkafka's log.
        grep -avE '^ *(Discover|Starting:|Finished:|=== TEST|%[0-7]\|)' "$log"
        problems+=("$name: $bad failed")
    fi
    echo "== $name: $good passed, $bad failed, $((skips + not_run)) skipped in $3"
    passed=$((passed + good)) failed=$((failed + bad)) skipped=$((skipped + skips + not_run))
    if [ "$total" -eq 0 ] && [ -z "$4" ]; then
        fail_job "$name" "ran no test"
    elif [ "$code" != 0 ] && [ $bad -eq 0 ] && [ "$total" -gt 0 ]; then
        fail_job "$name" "exited with code $code"
    fi
}

# count_step NAME EXIT-CODE TIMES: a build or a check counts only if it fails.
count_step() {
    if [ "$2" = 0 ]; then
        echo "== $1: done in $3"
    else
        tail -60 "$LOGS/$1.log"
        fail_job "$1" "exited with code $2 after $3 (see $LOGS/$1.log)"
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

# report_totals FILTER: repeats the failures and prints the totals. Fails if anything failed.
report_totals() {
    local name
    write_durations
    for name in "${finished[@]}"; do
        [ "$name" = "${name%%-*}" ] || cat "$LOGS/$name.log" >>"$LOGS/${name%%-*}.log"
        grep -a -A 8 ' \[FAIL\]$' "$LOGS/$name.log" | cut -c 1-300 || true
    done
    if [ $((passed + failed + skipped)) -eq 0 ]; then
        echo "no test's name contains: $1 (tests of the full tier need --full)"
        failed=1
    fi
    local results=("${finished[@]/#/$LOGS/}")
    report_skips "${results[@]/%/.xml}"
    [ ${#problems[@]} -eq 0 ] || printf 'failed: %s\n' "${problems[@]}"
    echo "== finished in $SECONDS s"
    echo "$passed passed, $failed failed, $skipped skipped"
    [ $failed -eq 0 ]
}
