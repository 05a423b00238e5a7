# Sourced by the steps and checks of scripts/test, which run in the root of the checkout.

. scripts/lib/build.sh
. "$ROOT/scripts/lib/install.sh"
. "$ROOT/scripts/lib/precompile.sh"
. "$ROOT/scripts/lib/release-cache.sh"

# The slices need few tools, and none from npm or conda-forge.
install_smoke_tools() {
    optional need_packages kcat
    optional need_chromium
    optional need_chaos_tools
    optional need_postgresql
    [ -z "${is_incomplete:-}" ] || echo "The tests that need these will be skipped." >&2
}

# Builds the solution without the mutants, whose project compiles the server a second time.
build_most() {
    local projects
    projects=$(grep -o '"[^"]*\.csproj"' Broker.sln | grep -v Broker.Mutants | tr '\134' / | paste -sd ,)
    mkdir -p "$STATE"
    echo "{\"solution\": {\"path\": \"../Broker.sln\", \"projects\": [$projects]}}" >"$STATE/most.slnf"
    build_solution most "$STATE/most.slnf"
}

# prepare NAME KEY COMMAND...: unless .build/NAME was made with this key, restores it from the cache or runs COMMAND.
prepare() {
    local name=$1 key folder=$STATE/$1
    key=$2-$({ dotnet --version; uname -sm; } | checksum)
    shift 2
    [[ ! -d $folder || $(cat "$folder.key" 2>/dev/null) != "$key" ]] || return 0
    rm -rf "$folder" "$folder.key"
    mkdir -p "$folder"
    if ! restore_release "$name" "$key" "$folder"; then
        # The native compiler has many threads. Unless the kernel shares CPU time by session, they would starve tests.
        nice -n 19 "$@" --output "$folder"
        store_release "$name" "$key" "$folder"
    fi
    echo "$key" >"$folder.key"
}

# prepare_native KEY
prepare_native() {
    prepare native "$1" scripts/package --only native --no-symbols
}

# prepare_packages KEY
prepare_packages() {
    prepare packages "$1" scripts/package --executable "$STATE/native/broker"
}

# Covers the scripts that scripts/lint exempts.
check_syntax() {
    local script
    for script in scripts/* scripts/lib/* .ci/run; do
        case $(head -c 64 "$script" 2>/dev/null | head -1) in
            *bash* | '# Sourced'*) bash -n "$script" ;;
        esac
    done
}
