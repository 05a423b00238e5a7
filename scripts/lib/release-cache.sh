# Sourced by scripts/previous-release: shares built releases between clones, in the folder BROKER_RELEASE_CACHE.
# It holds one archive per release, NAME.KEY.CHECKSUM.tar. A cache that is corrupt or cannot be written costs a build.

checksum() {
    sha256sum | cut -c 1-32
}

# restore_release NAME KEY FOLDER: fails unless the cache has an intact archive with this key, which this user wrote.
restore_release() {
    local archive
    [ -n "${BROKER_RELEASE_CACHE:-}" ] || return 1
    for archive in "$BROKER_RELEASE_CACHE/$1.$2".*.tar; do
        [[ -O $archive && $archive == *".$(checksum <"$archive").tar" ]] && tar xf "$archive" -C "$3" && return
    done
    return 1
}

# store_release NAME KEY FOLDER: replaces the release's archive. obj is left out, because it holds the clone's path.
store_release() {
    [ -n "${BROKER_RELEASE_CACHE:-}" ] || return 0
    local stem="$BROKER_RELEASE_CACHE/$1"
    local partial="$stem.partial-$$-$RANDOM.tar"
    mkdir -p "$BROKER_RELEASE_CACHE" && rm -f "$stem".*.tar && tar cf "$partial" -C "$3" --exclude=obj . \
        && mv "$partial" "$stem.$2.$(checksum <"$partial").tar" && return
    rm -f "$partial" || true
    echo "The release could not be cached in $BROKER_RELEASE_CACHE, so the next clone builds it again." >&2
}
