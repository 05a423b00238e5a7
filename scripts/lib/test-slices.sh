# Sourced by scripts/test: the slice of each suite that the smoke run consists of.

# The beginnings of full test names, by suite.
declare -A slices=()

# read_slices FILE SUITE...: fails unless the file has a slice of exactly these suites.
read_slices() {
    local file=$1 words suite entry
    shift
    while IFS=$' \t\r' read -ra words || [ ${#words[@]} -gt 0 ]; do
        suite=${words[0]:-#}
        [[ $suite != '#'* ]] || continue
        [[ " $* " == *" $suite "* ]] || die "$file names $suite, which is not a suite (see --list)"
        for entry in "${words[@]:1}"; do
            slices[$suite]+=" $suite.${entry%\*}"
        done
    done <"$file"
    for suite in "$@"; do
        [ -n "${slices[$suite]:-}" ] || die "$suite has no slice; add a few of its quick tests to $file"
    done
}

# check_slice SUITE XML...: counts a failure for each entry that matches no test in these result files.
check_slice() {
    local entry
    for entry in ${slices[$1]}; do
        grep -qsF " name=\"$entry" "${@:2}" /dev/null \
            || fail_job "$1" "no test of the default tier begins with $entry; correct tests/slices.txt"
    done
}

# The slices need few tools, and none from npm or conda-forge.
install_smoke_tools() {
    optional need_packages kcat
    optional need_chromium
    optional need_chaos_tools
    optional need_postgresql
    [ -z "${is_incomplete:-}" ] || echo "The tests that need these will be skipped." >&2
}
