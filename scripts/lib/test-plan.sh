# Sourced by scripts/test, whose options it reads: decides which jobs a run has, and in which order.
# shellcheck disable=SC2034,SC2154

INTEROP=Broker.Interop.Tests
# These start the executable.
with_processes=("$INTEROP" Broker.Chaos.Tests Broker.Cli.Tests Broker.Browser.Tests Broker.Aspire.Tests)
# --quick leaves these out.
slow=("${with_processes[@]}" Broker.Simulation.Tests Broker.Mutants)
# These wait for no timers, so they can make do with the CPU time that the others leave.
deterministic=(Broker.Mutants Broker.{Simulation,Storage,Raft,Protocol,Schemas,Metadata,Model,Generators,Tidy}.Tests)
# Long suites start first, so that short ones fill the end of the run.
longest_first=("${slow[@]}" Broker.Server.Tests Broker.MetadataQuorum.Tests Broker.Replication.Tests)

# The release that each test of UpgradeTests starts, by the beginning of its name.
declare -A upgrades=([The_last_release]=1.1.0 [Release_1_0]=1.0.0 [The_release_before_1_0]=0.1.0-level8
    [The_oldest_release]=0.1.0-level6 [A_cluster_at_the_oldest]=0.1.0-level6)
# In the full tier, this class needs 12 minutes of CPU time and no timers.
large_histories=Broker.Chaos.Tests.Checkers.LargeHistoryTests
# These Interop classes are long, and mostly wait for the brokers' timers.
link_searches=(BlockedDialTests DroppedPacketTests RandomLinkTests)
unit_jobs=()

# is_in NAME NAME...
is_in() {
    [[ " ${*:2} " == *" $1 "* ]]
}

# add_script LANE NAME NEEDS SCRIPT: a step that can call the functions of the libraries below.
add_script() {
    add_job step "$1" "$2" "$3" bash -c "set -euo pipefail; cd ${ROOT@Q}
        . scripts/lib/build.sh; . scripts/lib/install.sh; . scripts/lib/precompile.sh; $4" "$2"
}

add_build() {
    local script="build_projects ${to_build[*]@Q}"
    [ ${#suites[@]} -ne ${#all[@]} ] || script=build_all
    [ -z "$analyzers" ] || script="BROKER_ANALYZERS=true $script"
    ! is_in "$INTEROP" "${suites[@]}" || script+='; build_broker'
    ! is_in Broker.Chaos.Tests "${suites[@]}" || script+='; build_broker; build_chaos'
    echo "== building; the first build takes a few minutes"
    add_script alone build '' "$script"
}

# command_for SUITE TIER FILTER: sets $command to what runs those tests.
command_for() {
    local entry
    command=(env BROKER_TEST_TIER="$2")
    # The full tier's Interop tests run the packages, which must work with the runtime's defaults.
    if [[ $2 != full || $1 != "$INTEROP" ]]; then
        # Short-lived brokers spend a third of their CPU time on optimizing methods that they rarely call again.
        ! is_in "$1" "${with_processes[@]}" || command+=(DOTNET_TC_CallCountThreshold=1000)
        # Two more costs of a short-lived process: mapping its code twice, and threads that spin before they sleep.
        command+=(DOTNET_EnableWriteXorExecute=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0)
    fi
    command+=("$ROOT/${projects[$1]%/*}/bin/$CONFIGURATION/net10.0/$1" -noColor -noLogo)
    [ "$2" = full ] || command+=(-trait- Tier=Full)
    [ "$2" != quick ] || command+=(-trait- Tier=Default)
    [ -z "$3" ] || command+=(-method "*$3*")
    if [ "$selection" = smoke ]; then
        for entry in ${slices[$1]}; do command+=(-method "$entry*"); done
    fi
    # The mutant suite's other namespaces are copies of tests that their own suites run.
    [ "$1" != Broker.Mutants ] || command+=(-namespace Broker.Mutants)
}

# add_test LANE NAME NEEDS [ARGUMENT]...: runs $command.
add_test() {
    local minutes=20 each=10
    [ "$tier" != full ] || minutes=120 each=60
    [ "$1" != background ] || minutes=$((3 * minutes)) each=$((3 * each))
    add_job test "$1" "$2" "$3" timeout -k 10 "${minutes}m" env BROKER_TEST_TIMEOUT_SECONDS=$((60 * each)) \
        "${command[@]}" "${@:4}" -longRunning 60 -result-xml "$LOGS/$2.xml"
    may_be_empty[$2]=$filter
}

# add_shards COUNT LANE SUITE NEEDS [CLASS]...: splits the classes of $command, except those named, over processes.
add_shards() {
    local count=$1 lane=$2 suite=$3 after=$4 classes=() others=() class shard index
    for class in "${@:5}"; do others+=(-class- "$class"); done
    if [[ $count -gt 1 || $# -gt 4 ]]; then
        mapfile -t classes < <("${command[@]}" "${others[@]}" -list classes | grep -o 'Broker\.[[:alnum:]_.+]*')
        # Only a filter can leave no class. Otherwise the listing failed, and one process runs them all.
        [[ ${#classes[@]} -gt 0 || $# -eq 4 || -z $filter ]] || return 0
    fi
    if [[ ${#classes[@]} -le $count && $# -eq 4 ]]; then
        add_test "$lane" "$suite" "$after"
        return
    fi
    [ ${#classes[@]} -ge "$count" ] || count=$((${#classes[@]} > 0 ? ${#classes[@]} : 1))
    for ((shard = 1; shard < count; shard++)); do
        local share=()
        for ((index = shard - 1; index < ${#classes[@]}; index += count)); do
            share+=(-class "${classes[index]}") others+=(-class- "${classes[index]}")
        done
        add_test "$lane" "$suite-$shard" "$after" "${share[@]}"
    done
    # The last shard runs whatever the others do not.
    add_test "$lane" "$suite-$count" "$after" "${others[@]}"
}

# add_releases METHODS: builds the releases that these tests upgrade from, and sets $releases to the jobs.
add_releases() {
    local test name
    releases=''
    for test in "${!upgrades[@]}"; do
        [[ $1 == *".UpgradeTests.$test"* ]] || continue
        name=release-${upgrades[$test]}
        releases+=" $name"
        [ -n "${kinds[$name]:-}" ] || add_job step foreground "$name" '' scripts/previous-release "${upgrades[$test]}"
    done
}

# Interop runs one test at a time, so its classes are split over processes.
add_interop() {
    local matrix=$INTEROP.Compatibility.CompatibilityTests upgrade=$INTEROP.UpgradeTests apart=() methods releases
    local shards=$((jobs + 1)) search
    [ "$tier" != full ] || shards=8
    methods=$("${command[@]}" -list methods)
    # The compatibility matrix and the silent host test run all stock clients at once and fill the machine.
    if [[ $methods == *"$matrix."* ]]; then
        add_test alone "$INTEROP-matrix" "$1" -class "$matrix"
        apart+=("$matrix")
    fi
    if [[ $methods == *"$INTEROP.Links.SilentHostTests."* ]]; then
        add_test alone "$INTEROP-silent-host" "$1" -class "$INTEROP.Links.SilentHostTests"
        apart+=("$INTEROP.Links.SilentHostTests")
    fi
    if [[ $methods == *"$upgrade."* ]]; then
        add_releases "$methods"
        add_test foreground "$INTEROP-upgrade" "$1$releases" -class "$upgrade"
        apart+=("$upgrade")
    fi
    for search in "${link_searches[@]}"; do
        [[ $methods == *"$INTEROP.Links.$search."* ]] || continue
        add_test timers "$INTEROP-$search" "$1" -class "$INTEROP.Links.$search"
        apart+=("$INTEROP.Links.$search")
    done
    add_shards "$shards" foreground "$INTEROP" "$1" "${apart[@]}"
}

# add_suite SUITE NEEDS: in the full tier, shards also keep each process well within its time limit.
add_suite() {
    local command lane=foreground
    command_for "$1" "$tier" "$filter"
    # The Interop and chaos tests keep the foreground busy for an hour after the link searches have ended.
    if [[ $tier == full && ${#wanted[@]} -eq 0 ]] && ! is_in "$1" "${with_processes[@]}"; then lane=either; fi
    if is_in "$1" "${deterministic[@]}" && { [ "$tier" = full ] || is_in "$1" "${slow[@]}"; }; then lane=background; fi
    case $selection:$1 in
        smoke:*) add_test "$lane" "$1" "$2" ;;
        *:"$INTEROP") add_interop "$2" ;;
        full:Broker.Mutants) add_shards 8 "$lane" "$1" "$2" ;;
        full:Broker.Simulation.Tests) add_shards 4 "$lane" "$1" "$2" ;;
        full:Broker.Chaos.Tests)
            add_test background "$1-histories" '' -class "$large_histories"
            add_test foreground "$1-1" "$2" -class- "$large_histories"
            ;;
        full:Broker.Storage.Tests)
            # An interleaving test takes two minutes without progress for a hang, so it must not be starved.
            add_test foreground "$1-threads" "$2" -namespace "$1.Threads"
            add_test background "$1-1" "$2" -namespace- "$1.Threads"
            ;;
        *) add_test "$lane" "$1" "$2" ;;
    esac
}

# Each is a job, and fails if it matches no test.
add_scenarios() {
    local scenario command releases
    for scenario in "${scenarios[@]}"; do
        command_for "$INTEROP" full "$scenario"
        add_releases ".$scenario"
        add_test foreground "$INTEROP-$scenario" "$1$releases"
        unset "may_be_empty[$INTEROP-$scenario]"
    done
}

# The compiler has many threads. Unless the kernel shares CPU time by session, they would starve the tests.
add_native() {
    if [[ $tier == full && ${suites[*]} =~ Broker\.(Interop|Chaos)\.Tests && -z ${BROKER_EXECUTABLE:-} ]]; then
        export BROKER_DIST="$STATE/dist" BROKER_EXECUTABLE="$STATE/dist/broker"
        # The other jobs of this lane need the executable. Suites that do not can use the foreground meanwhile.
        add_job step timers native '' nice -n 19 scripts/package --output "$BROKER_DIST"
    elif [[ -n $native && ${suites[*]} =~ Broker\.(Interop|Chaos|Browser)\.Tests ]]; then
        export BROKER_EXECUTABLE="$STATE/native/broker"
        add_job step foreground native '' nice -n 19 scripts/package --only native --no-symbols \
            --output "$STATE/native"
    fi
}

add_precompile() {
    local name folders=()
    [[ -z $filter && ${suites[*]} =~ Broker\.(Interop|Cli)\.Tests ]] || return 0
    for name in "${suites[@]}"; do
        is_in "$name" "${deterministic[@]}" || folders+=("${projects[$name]%/*}/bin/$CONFIGURATION/net10.0")
    done
    add_script foreground precompile '' "precompile ${folders[*]@Q}"
}

# Adds the tests of the quick tier, with this tier's seeds, and sets $later to the suites that have more tests.
add_unit_tests() {
    local name command after
    for name in "${suites[@]}"; do
        if is_in "$name" "${slow[@]}"; then continue; fi
        after=precompile
        ! is_in "$name" "${deterministic[@]}" || after=''
        command_for "$name" "$tier" "$filter"
        if [[ $selection != quick && $selection != smoke ]] \
            && grep -rqF --include='*.cs' '"Tier", "Default"' "${projects[$name]%/*}"; then
            later+=("$name")
            add_test foreground "$name-unit" "$after" -trait- Tier=Default -trait- Tier=Full
            may_be_empty["$name-unit"]=1
        else
            add_test foreground "$name" "$after"
        fi
        unit_jobs+=("${queue[-1]}")
    done
}

add_tests() {
    local name check command releases later=()
    add_precompile
    [ -z "$fail_fast" ] || add_unit_tests
    add_native
    # Early, while the compiler server is warm: it exits after ten idle minutes.
    add_releases "${scenarios[*]/#/.}"
    if [[ -n $install && ${suites[*]} =~ Broker\.(Interop|Tiering)\.Tests && ! $selection =~ quick|smoke ]]; then
        add_script foreground downloads '' download_test_tools
    fi
    for name in "${suites[@]}"; do
        if is_in "$name" Broker.Cli.Tests Broker.Aspire.Tests; then
            add_suite "$name" precompile # They always start the JIT build.
        elif is_in "$name" "${with_processes[@]}"; then
            add_suite "$name" 'native precompile downloads'
        elif is_in "$name" "${later[@]}"; then
            command_for "$name" "$tier" "$filter"
            add_test foreground "$name-slow" downloads -trait Tier=Default -trait Tier=Full
        elif [[ $name == Broker.Tiering.Tests && -z $fail_fast ]]; then
            add_suite "$name" 'precompile downloads'
        elif [ -z "$fail_fast" ] && ! is_in "$name" "${deterministic[@]}"; then
            add_suite "$name" precompile
        elif [ -z "$fail_fast" ] || is_in "$name" "${slow[@]}"; then
            add_suite "$name" ''
        fi
    done
    add_scenarios 'native precompile downloads'
    if [[ -n $native && -z $filter && $selection != smoke ]] && is_in "$INTEROP" "${suites[@]}"; then
        # The .NET tool is the JIT build, so one cluster runs on that.
        command_for "$INTEROP" "$tier" PortableIoTests
        command=(env -u BROKER_EXECUTABLE "${command[@]}")
        add_test foreground "$INTEROP-jit" precompile
    fi
    if [[ $tier == full && -z $filter && ${#wanted[@]} -eq 0 ]]; then
        add_job step either released-tests precompile scripts/released-tests --no-build
    fi
    for check in "${checks[@]}"; do
        add_script background "${check%%=*}" '' "${check#*=}"
    done
    [ "$tier" != full ] || slots[foreground]=$real_time_jobs
}

# The slices are part of the default tier, so CI checks them without running them twice.
uses_slices() {
    [[ $tier == default && -z $filter ]]
}

# After a failure, results may be missing for another reason.
check_slices() {
    local suite name files
    uses_slices && [ "$failed" -eq 0 ] || return 0
    for suite in "${suites[@]}"; do
        files=()
        for name in "${finished[@]}"; do
            [ "${name%%-*}" != "$suite" ] || is_in "${name#*-}" "${scenarios[@]}" || files+=("$LOGS/$name.xml")
        done
        check_slice "$suite" "${files[@]}"
    done
}
