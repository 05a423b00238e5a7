# Sourced by the scripts: installs what they need and is quick when it is there already.
# With BROKER_NO_INSTALL=1 it installs nothing.

# unavailable NEED: exits with the code for which a test is skipped (tests/Tiers/Requires.cs).
unavailable() {
    echo "$(basename "$0"): needs $*" >&2
    exit 77
}

# may_install NEED
may_install() {
    [ -z "${BROKER_NO_INSTALL:-}" ] || unavailable "$1 (installing is turned off)"
}

# Asks for a password only at a terminal, and only if the user is an administrator.
can_be_root() {
    [ "$(id -u)" != 0 ] || return 0
    command -v sudo >/dev/null || return 1
    sudo -n true 2>/dev/null && return
    [[ -t 0 && -z ${no_password:-} && " $(id -nG) " =~ \ (sudo|wheel|admin)\  ]] && sudo -v
}

as_root() {
    if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

# need_packages PACKAGE...: Debian packages that are missing are installed.
need_packages() {
    local missing=() package apt=(env DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=300)
    command -v dpkg-query >/dev/null || unavailable "the equivalent of Debian's $* (this is not a Debian system)"
    for package in "$@"; do
        [ "$(dpkg-query -W -f='${db:Status-Abbrev}' "$package" 2>/dev/null)" = 'ii ' ] || missing+=("$package")
    done
    [ ${#missing[@]} -eq 0 ] && return
    may_install "${missing[*]}"
    can_be_root || unavailable "${missing[*]} (installing needs root or sudo)"
    echo "installing ${missing[*]}" >&2
    as_root "${apt[@]}" update >&2 || unavailable "${missing[*]} (apt-get update failed)"
    as_root "${apt[@]}" install -y --no-install-recommends "${missing[@]}" >&2 \
        || unavailable "${missing[*]} (apt-get install failed)"
}

# unpack_packages FOLDER APT-ARGUMENT...: unpacks into FOLDER the Debian packages that apt-get fetches with these
# arguments. It needs no root and runs no package script, so it enables no service and changes nothing on the machine.
unpack_packages() {
    local folder=$1 name="Debian's packages for ${1#"$ROOT/"}" archive
    shift
    local state=$folder.new/apt
    local apt=(apt-get -qq -o Dir::State::Lists="$state/lists" -o Dir::Cache="$state" -o Debug::NoLocking=1
        -o APT::Sandbox::User="$(id -un)" "${apt_options[@]}")
    command -v dpkg-deb >/dev/null || unavailable "the equivalent of $name (this is not a Debian system)"
    may_install "$name"
    echo "downloading $name" >&2
    rm -rf "$folder" "$folder.new"
    mkdir -p "$state"/{lists,archives}/partial
    (cd "$state/archives" && "${apt[@]}" update && "${apt[@]}" "$@") >&2 || unavailable "$name (apt-get failed)"
    for archive in "$state"/archives/*.deb; do
        dpkg-deb -x "$archive" "$folder.new" || unavailable "$name (${archive##*/} could not be unpacked)"
    done
    rm -rf "$state"
    mv "$folder.new" "$folder"
}

# unpack_server FOLDER PACKAGE...: the packages, and those of their dependencies that this machine lacks.
unpack_server() {
    [ -d "$1" ] || unpack_packages "$1" install -y --download-only --reinstall --no-install-recommends "${@:2}"
}

need_node() {
    command -v node >/dev/null && command -v npm >/dev/null || need_packages nodejs npm
}

# need_npm FOLDER: what the folder's lock file names is in its node_modules.
need_npm() {
    local folder=$1 name="the npm packages of ${1#"$ROOT/"}"
    cmp -s "$folder/package-lock.json" "$folder/node_modules/.installed-lock" && return
    may_install "$name"
    need_node
    echo "installing $name" >&2
    (cd "$folder" && npm ci --no-audit --no-fund --loglevel=error >&2) || unavailable "$name (npm ci failed)"
    cp "$folder/package-lock.json" "$folder/node_modules/.installed-lock"
}

need_chromium() {
    command -v chromium >/dev/null || need_packages chromium
}

need_prometheus() {
    hash prometheus promtool 2>/dev/null && return
    unpack_server "$STATE/prometheus" '^(prometheus|promtool)$' # Since Debian 13, promtool is a package of its own.
}

need_postgresql() {
    command -v initdb >/dev/null || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null \
        || unpack_server "$STATE/postgresql" postgresql
}

need_minio() {
    . "$ROOT/scripts/lib/conda.sh"
    need_conda "$STATE/minio" minio-server=2025.01.20.14.49.07 || true
    command -v minio >/dev/null || unavailable "minio on the PATH, or micromamba to install it"
}

need_rabbitmq() {
    . "$ROOT/scripts/lib/conda.sh"
    need_conda "$STATE/rabbitmq" rabbitmq-server=4.2.5 || true
    [ -f "$STATE/rabbitmq/installed" ] || unavailable "RabbitMQ from conda-forge, and micromamba to install it"
}

# Debian's Node.js is too old for Azurite and for some stock clients.
need_recent_node() {
    . "$ROOT/scripts/lib/conda.sh"
    need_conda "$STATE/node" nodejs=24 || true
    node -e 'process.exit(parseInt(process.versions.node) >= 22 ? 0 : 1)' 2>/dev/null \
        || unavailable "Node.js 22 or later on the PATH, or micromamba to install it"
}

need_azurite() {
    need_recent_node
    need_npm "$ROOT/tests/azurite"
}

need_node_clients() {
    need_recent_node
    need_npm "$ROOT/tests/Broker.Interop.Tests/node"
}

need_deployment_tools() {
    . "$ROOT/scripts/lib/conda.sh"
    need_packages systemd python3-yaml jq
    need_conda "$STATE/deployment-tools" kubernetes-helm=4.2.0 docker-compose=5.5.1 || true
    hash helm docker-compose 2>/dev/null \
        || unavailable "helm and docker-compose on the PATH, or micromamba to install them"
}

# What the container image takes from this machine.
need_image_files() {
    need_packages ca-certificates curl tzdata
    "$ROOT/scripts/lib/package/image.sh" --check
}

# What ImageTests runs. runc is only unpacked, because installing it would remove Docker's own packages.
need_container_runtime() {
    [ "$(id -u)" = 0 ] || unavailable "root, to run a container"
    need_packages iproute2 nftables jq kcat openssl python3-pika libseccomp2
    [ -d "$STATE/container-tools" ] || unpack_packages "$STATE/container-tools" download runc umoci
    need_image_files
}

# What scripts/with-kubernetes runs. Debian's containerd is only unpacked, because installing it starts a service.
need_kubernetes() {
    . "$ROOT/scripts/lib/conda.sh"
    [ "$(id -u)" = 0 ] || unavailable "root, to run a kubelet"
    need_conda "$STATE/kubernetes" kubernetes-{server,node,client}=1.34.3 kubernetes-helm=4.2.0 etcd=3.4.16 \
        coredns=1.8.4 || true
    [ -f "$STATE/kubernetes/installed" ] || unavailable "Kubernetes from conda-forge, and micromamba to install it"
    need_packages iproute2 nftables procps curl openssl libseccomp2
    [ -d "$STATE/containerd" ] \
        || unpack_packages "$STATE/containerd" download containerd runc containernetworking-plugins
    need_image_files
}

# What scripts/load is compiled with.
need_load_tools() {
    command -v gcc >/dev/null && [ -f /usr/include/librdkafka/rdkafka.h ] && [ -f /usr/include/stdio.h ] \
        || need_packages gcc libc6-dev librdkafka-dev
}

# What breaks networks, clocks and disks.
need_chaos_tools() {
    (PATH=$PATH:/usr/sbin:/sbin && hash ip nft mkfs.ext4 gcc 2>/dev/null) \
        && compgen -G '/usr/lib*/*/faketime/*' >/dev/null \
        || need_packages iproute2 nftables e2fsprogs gcc libc6-dev libfaketime
}

need_wine() {
    [ "$(uname -m)" = x86_64 ] || unavailable "an x64 machine, for wine"
    need_packages wine64
}

# qemu-user, and the libraries that .NET needs in .build/arm64. They are unpacked there, because installing a second
# architecture would upgrade this machine's own libc and OpenSSL to the same versions.
need_arm64_emulation() {
    local apt_options=(-o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Dir::State::status=/dev/null)
    command -v qemu-aarch64 >/dev/null || need_packages qemu-user
    [ -d "$STATE/arm64" ] || unpack_packages "$STATE/arm64" download libc6 libgcc-s1 libstdc++6 libssl3
}

# QEMU, and in .build/vm the kernel and the disk of a minimal Debian with systemd and an SSH server.
need_virtual_machine() {
    local vm=$STATE/vm name="a Debian system from debootstrap"
    local packages=systemd,systemd-sysv,dbus,udev,linux-image-cloud-amd64,openssh-server,sudo,iproute2,libssl3
    [ "$(uname -m) $(id -u)" = "x86_64 0" ] || unavailable "root on an x64 machine, to build a virtual machine"
    need_packages qemu-system-x86 debootstrap debian-archive-keyring e2fsprogs openssh-client binutils
    [ ! -d "$vm" ] || return 0
    may_install "$name"
    echo "installing $name" >&2
    rm -rf "$vm.new"
    # Its mounts and processes end with the namespaces, even if it is interrupted.
    unshare --mount --pid --fork debootstrap --variant=minbase --include=$packages bookworm "$vm.new/root" >&2 \
        || unavailable "$name (debootstrap failed)"
    rm "$vm.new"/root/var/cache/apt/archives/*.deb
    cp -L "$vm.new"/root/{vmlinuz,initrd.img} "$vm.new"
    mkfs.ext4 -q -d "$vm.new/root" "$vm.new/disk" 4G >&2
    rm -rf "$vm.new/root"
    mv "$vm.new" "$vm"
}

# optional FUNCTION [ARGUMENT]...: outside CI, what cannot be installed is left out, and its tests are skipped.
optional() {
    ("$@") && return
    [ -z "${CI:-}" ] || die "CI must run every test, but '$*' failed"
    no_password=1 is_incomplete=1
}

# What the default tier needs from Debian. Tests of the full tier install the rest themselves.
install_test_tools() {
    optional need_packages kcat python3-confluent-kafka python3-kafka python3-snappy python3-lz4 python3-zstandard \
        python3-qpid-proton python3-pika python3-celery python3-psycopg2 python3-avro \
        librdkafka-dev gcc libc6-dev pkg-config curl jq openssl ca-certificates tzdata
    optional need_chromium
    optional need_chaos_tools
    optional need_postgresql
    [ -z "${is_incomplete:-}" ] || echo "The tests that need these will be skipped." >&2
}

# What the stock clients and the object store tests need. None of it needs root.
download_test_tools() {
    optional need_prometheus
    optional need_node_clients
    optional need_azurite
    optional need_minio
}
