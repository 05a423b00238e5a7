# Sourced by scripts/lib/test-jobs.sh: says what was skipped and why.

# report_skips XML...: one paragraph per reason, with the classes that it affected, from xunit's result files.
report_skips() {
    cat "$@" 2>/dev/null </dev/null | tr -d '\r\n' | sed 's/<test /\n/g' \
        | sed -nE 's/^[^>]* type="([^"]*\.)?([^".]*)".*<reason>(<!\[CDATA\[)?([^]<]*).*/\4\t\2/p' \
        | LC_ALL=C sort | awk -F '\t' '
            function flush() { if (count) printf "skipped %d: %s\n    in%s\n", count, reason, classes }
            $1 != reason { flush(); reason = $1; count = 0; classes = class = "" }
            $2 != class { class = $2; classes = classes " " class }
            { count++ }
            END { flush() }' || true
}
