#!/usr/bin/env bash
# usage: scripts/lib/package/image.sh --check | EXECUTABLE NAME.tar
#
# Writes the container image as an OCI archive, and its bill of materials as NAME.cdx.json. Needs no root, daemon or
# network. Exits with 77 if this machine cannot build it; --check tests only that.
set -euo pipefail
shopt -s inherit_errexit
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../build.sh"
. "$ROOT/scripts/lib/install.sh"
. "$ROOT/scripts/lib/repository.sh"
. "$here/system-files.sh"
. "$here/oci.sh"
export LC_ALL=C
DOCS=root/usr/share/doc/broker

# instruction NAME: its arguments in the Dockerfile, which defines how both images start.
instruction() {
    sed -n "s/^$1 //p" "$ROOT/cluster-configs/docker/Dockerfile"
}

# json_set INSTRUCTION [SUFFIX]
json_set() {
    instruction "$1" | tr ' ' '\n' | sed "s|.*|\"&${2:-}\": {}|" | paste -s -d ,
}

copy_native_build() {
    find_system_files "$executable"
    install -D "$executable" root/usr/local/bin/broker
}

# For tests that run without a native build.
copy_jit_build() {
    local dotnet
    dotnet=$(dirname "$(realpath "$(type -P dotnet)")")
    find_system_files "$executable" "$dotnet"/shared/Microsoft.NETCore.App/*/lib{coreclr,System.Native}.so
    mkdir -p root/usr/{share/dotnet,local/bin,local/lib}
    cp -rL "$dotnet"/{host,shared} root/usr/share/dotnet/
    cp -rL "${executable%/*}" root/usr/local/lib/broker
    ln -s "../lib/broker/${executable##*/}" root/usr/local/bin/broker
}

# scripts/package always puts the notices beside the executable. A test's build may have none.
copy_documents() {
    local notices=${executable%/*}/THIRD-PARTY-NOTICES.txt
    install -D -m 644 "$ROOT/LICENSE" "$DOCS/LICENSE"
    if [ -f "$notices" ]; then cp "$notices" "$DOCS"; else notices=/dev/null; fi
    "$here/sbom.sh" "$notices" "${packages[@]}" >"$DOCS/broker.cdx.json"
}

write_layer() {
    local user writable=(home/app var/lib/{broker,kafka,kafka/data} bitnami{,/kafka})
    user=$(instruction USER)
    mkdir -p root/{dev,home,proc,run,sys,tmp} "${writable[@]/#/owned/}"
    ln -s /run root/var/run
    printf '%s\n' root:x:0:0::/:/bin/sh "app:x:$user::/home/app:/bin/sh" >root/etc/passwd
    printf '%s\n' root:x:0: "app:x:${user#*:}:" >root/etc/group
    echo 'hosts: files dns' >root/etc/nsswitch.conf
    chmod -R u=rwX,go=rX,a-s root
    chmod 1777 root/tmp
    archive -cf layer.tar -C root .
    # A user id that the platform assigns has group 0.
    archive -rf layer.tar -C owned --owner="${user%:*}" --group=0 --mode=00770 --no-recursion "${writable[@]/#/./}"
}

# label NAME VALUE: nothing for an empty value.
label() {
    [ -z "$2" ] || echo "\"org.opencontainers.image.$1\": \"$2\","
}

image_config() {
    cat <<JSON
{
    "User": "$(instruction USER)",
    "Entrypoint": $(instruction ENTRYPOINT),
    "Cmd": $(instruction CMD),
    "Volumes": { $(json_set VOLUME) },
    "ExposedPorts": { $(json_set EXPOSE /tcp) },
    "Env": ["PATH=/usr/local/bin:/usr/bin", "DOTNET_RUNNING_IN_CONTAINER=true"],
    "Labels": {
      $(label version "$version"; label revision "$revision"; label source "$(repository_address)")
      "org.opencontainers.image.title": "broker"
    }
}
JSON
}

if [ "$*" = --check ]; then
    find_system_files
    exit 0
fi
[ $# -eq 2 ] || die "needs the executable and the archive to write"
executable=$(realpath "$1") output=$(realpath "$2")
build=$("$executable" --version) || die "$executable does not start"
IFS=+ read -r version revision <<<"$build"
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(from_git log -1 --no-show-signature --format=%ct "${revision:-HEAD}")}

umask 022
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
cd "$tree"
if [ -f "$executable.dll" ]; then copy_jit_build; else copy_native_build; fi
copy_system_files
copy_documents
write_layer
write_image layer.tar "broker:$version" "$(image_config)" image.tar
mv image.tar "$output"
cp "$DOCS/broker.cdx.json" "${output%.tar}.cdx.json"
