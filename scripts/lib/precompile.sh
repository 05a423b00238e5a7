# Sourced by scripts/test: replaces assemblies in build output with ReadyToRun versions, so that hundreds of short-lived
# processes do not each JIT the same code. The next build puts the originals back.

PRECOMPILED="$STATE/precompiled"

# What nearly every broker or command loads. Compiling the others costs more than it saves.
STARTUP_ASSEMBLIES=(Broker.{Server,HttpApi,Client,Protocol,Replication,Storage,Metadata,MetadataQuorum,Raft,Model}
    broker DotNext{,.IO,.Net.Cluster,.Threading} MessagePack OpenTelemetry System.CommandLine)

# Downloads this SDK's ReadyToRun compiler if necessary, and prints its path.
find_crossgen() {
    dotnet msbuild "$ROOT/scripts/lib/crossgen.proj" -restore -t:Locate -getProperty:CrossgenPath -nodeReuse:false \
        -p:BaseIntermediateOutputPath="$PRECOMPILED/obj/"
}

# The cache holds NAME.dll, and its input as NAME.il. ReadyToRun code stays valid when other assemblies change.
update_precompiled() {
    local folder=${BROKER%/*} crossgen='' name input cached version path
    local references=(-r "$folder/*.dll")
    while read -r _ version path; do
        [[ $version != 10.* ]] || references+=(-r "${path//[][]/}/$version/*.dll")
    done < <(dotnet --list-runtimes)
    for name in "${STARTUP_ASSEMBLIES[@]}"; do
        input="$folder/$name.dll" cached="$PRECOMPILED/$name"
        if cmp -s "$input" "$cached.il" || cmp -s "$input" "$cached.dll"; then continue; fi
        [ -n "$crossgen" ] || crossgen=$(find_crossgen) || return
        rm -f "$cached.il"
        "$crossgen" "$input" -O -o "$cached.dll" "${references[@]}" && cp "$input" "$cached.il" || return
    done
}

# precompile FOLDER...: the executable's own folder, and its copies in these. Tests pass without it, only more slowly.
precompile() {
    local folder name
    mkdir -p "$PRECOMPILED"
    (
        if command -v flock >/dev/null; then flock 9; fi
        update_precompiled >"$PRECOMPILED/log" 2>&1 9>&- \
            || echo "Precompiling failed, so the tests take longer; see $PRECOMPILED/log." >&2
        for folder in "${BROKER%/*}" "$@"; do
            for name in "${STARTUP_ASSEMBLIES[@]}"; do
                cmp -s "$folder/$name.dll" "$PRECOMPILED/$name.il" || continue
                # Renamed into place, because a running broker may have the file mapped.
                cp "$PRECOMPILED/$name.dll" "$folder/$name.new"
                mv "$folder/$name.new" "$folder/$name.dll"
            done
        done
    ) 9>"$STATE/build.lock"
}
