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

# key_of native|packages: a hash of everything that the step's output depends on. It is always new if that is unknown.
key_of() {
    local inputs=(src Directory.*.props Directory.Build.targets global.json LICENSE scripts/package scripts/lib/package
        scripts/lib/{build,platforms,test-steps}.sh "${EMBEDDED[@]}")
    [ "$1" = native ] || inputs+=(cluster-configs)
    {
        dotnet --version
        uname -sm
        [ -e .git ] || date +%s%N
        # This also fails for a deleted file, which git lists until the deletion is staged.
        git -c safe.directory='*' ls-files -z --cached --others --exclude-standard -- "${inputs[@]}" \
            | LC_ALL=C sort -zu | xargs -0r sha256sum || date +%s%N
    } 2>/dev/null | checksum
}

# is_prepared NAME: whether the step will be quick.
is_prepared() {
    local key
    key=$(key_of "$1")
    grep -qsFx "$key" "$STATE/$1.key" || compgen -G "${BROKER_RELEASE_CACHE:-/dev/null}/$1.$key.*.tar" >/dev/null
}

# prepare NAME COMMAND...: unless .build/NAME is current, restores it from the cache or runs COMMAND --output FOLDER.
prepare() (
    local name=$1 key folder=$STATE/$1
    # Another run in this checkout may be filling the folder.
    mkdir -p "$STATE"
    exec 9>"$folder.lock"
    flock 9
    key=$(key_of "$name")
    shift
    [[ ! -d $folder || $(cat "$folder.key" 2>/dev/null) != "$key" ]] || return 0
    rm -rf "$folder" "$folder.key"
    mkdir -p "$folder"
    if ! restore_release "$name" "$key" "$folder"; then
        # The native compiler has many threads. Unless the kernel shares CPU time by session, they would starve tests.
        # The two steps share a work folder.
        flock --close "$STATE/package.lock" nice -n 19 "$@" --output "$folder" 9>&-
        # The output of sources that changed meanwhile belongs to no key.
        [ "$(key_of "$name")" = "$key" ] || return 0
        store_release "$name" "$key" "$folder"
    fi
    echo "$key" >"$folder.key"
)

prepare_native() {
    prepare native scripts/package --only native --no-symbols --reuse-build
}

# Exactly what a release builds, with an executable of its own.
prepare_packages() {
    prepare packages scripts/package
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
