# Sourced by the scripts: installs what they need and is quick when it is there already.

as_root() {
    if [ "$(id -u)" = 0 ]; then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo "$@"
    else
        die "needs root or sudo for: $*"
    fi
}

# need_packages PACKAGE...: Debian packages that are missing are installed.
need_packages() {
    local missing=() package
    command -v dpkg-query >/dev/null || die "this is not a Debian system; install these manually: $*"
    for package in "$@"; do
        [ "$(dpkg-query -W -f='${db:Status-Abbrev}' "$package" 2>/dev/null)" = 'ii ' ] || missing+=("$package")
    done
    [ ${#missing[@]} -eq 0 ] && return
    echo "installing ${missing[*]}" >&2
    as_root env DEBIAN_FRONTEND=noninteractive apt-get update -q >&2
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "${missing[@]}" >&2
}

need_node() {
    command -v node >/dev/null && command -v npm >/dev/null || need_packages nodejs npm
}

# need_npm FOLDER: what the folder's lock file names is in its node_modules.
need_npm() {
    local folder=$1
    cmp -s "$folder/package-lock.json" "$folder/node_modules/.installed-lock" && return
    need_node
    echo "installing the npm packages of ${folder#"$ROOT/"}" >&2
    (cd "$folder" && npm ci --no-audit --no-fund --loglevel=error >&2) || die "npm ci failed in $folder"
    cp "$folder/package-lock.json" "$folder/node_modules/.installed-lock"
}

# Debian's package would start and enable a service. The tests need only its programs, so the unit is masked.
need_prometheus() {
    command -v prometheus >/dev/null && command -v promtool >/dev/null && return
    if [ -d /run/systemd/system ] && ! command -v prometheus >/dev/null; then
        as_root systemctl mask prometheus.service >&2
    fi
    need_packages prometheus
    command -v promtool >/dev/null || need_packages promtool
}

# Like Prometheus. Where it cannot be installed, its tests are skipped, except in CI.
need_postgresql() {
    command -v initdb >/dev/null || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || (
        [ ! -d /run/systemd/system ] || as_root systemctl mask postgresql.service postgresql@.service >&2
        need_packages postgresql
    ) || [ -z "${CI:-}" ]
}

# The object stores. Where they cannot be installed, their tests are skipped, except in CI.
need_object_stores() {
    . "$ROOT/scripts/lib/conda.sh"
    (need_conda "$STATE/minio" minio-server=2025.01.20.14.49.07 && command -v minio >/dev/null) || [ -z "${CI:-}" ] \
        || die "the tests need minio: install micromamba, or put minio on the PATH"
    (need_npm "$ROOT/tests/azurite") || [ -z "${CI:-}" ]
}

# What breaks networks, clocks and disks.
need_chaos_tools() {
    command -v ip >/dev/null && command -v nft >/dev/null && command -v mkfs.ext4 >/dev/null \
        && command -v gcc >/dev/null && compgen -G '/usr/lib*/*/faketime/*' >/dev/null \
        || need_packages iproute2 nftables e2fsprogs gcc libc6-dev libfaketime
}

# Everything that stock clients, the load driver and the chaos runs need.
install_test_tools() {
    need_packages kcat python3-confluent-kafka python3-kafka python3-snappy python3-lz4 python3-zstandard \
        python3-qpid-proton librdkafka-dev gcc libc6-dev pkg-config curl jq openssl
    command -v chromium >/dev/null || need_packages chromium
    need_chaos_tools
    need_prometheus
    need_postgresql
    need_node
    need_npm "$ROOT/tests/Broker.Interop.Tests/node"
    need_object_stores
}
