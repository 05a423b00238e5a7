# Sourced after build.sh, by the checks that need some projects of src and no test project.

# build_sources PROJECT...: paths are relative to the root. Does nothing if the last build of the solution is current.
build_sources() {
    local name kind list
    name=sources-$(cksum <<<"$*" | cut -d ' ' -f 1)
    list=$(printf '"%s",' "$@")
    mkdir -p "$STATE"
    for kind in built analyzed; do
        [ ! "$STATE/all.$kind" -nt "$STATE/$name.$kind" ] || touch -r "$STATE/all.$kind" "$STATE/$name.$kind"
    done
    echo "{\"solution\": {\"path\": \"../Broker.sln\", \"projects\": [${list%,}]}}" >"$STATE/$name.slnf"
    build_once "$name" "$STATE/$name.slnf" src
}
