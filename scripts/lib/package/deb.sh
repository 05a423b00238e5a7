#!/usr/bin/env bash
# usage: scripts/lib/package/deb.sh EXECUTABLE NOTICES VERSION FOLDER
#
# Writes a Debian package of the native executable to FOLDER, and prints its name. Needs dpkg-deb and binutils, not root.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../build.sh"
. "$ROOT/scripts/lib/repository.sh"

[ $# -eq 4 ] || die "needs the executable, its licence notices, the version and the output folder"
executable=$1 notices=$2 output=$4
version=${3/-/\~} # ~ sorts a prerelease before its release
elf=$(LC_ALL=C readelf --wide --file-header --dynamic --version-info "$executable") \
    || die "$executable is not a Linux executable"
case $elf in
    *Machine:*X86-64*) architecture=amd64 ;;
    *Machine:*AArch64*) architecture=arm64 ;;
    *) die "$executable is not for x64 or arm64" ;;
esac

# .NET loads OpenSSL at run time, so the executable does not list it. passwd has useradd.
glibc=$(grep -o 'GLIBC_[0-9.]*[0-9]' <<<"$elf" | sort -V | tail -n 1) || die "$executable does not use glibc"
depends="libc6 (>= ${glibc#GLIBC_}), libssl3 | libssl3t64 | libssl1.1, passwd"
while read -r library; do
    case $library in
        libc.so.* | libm.so.* | libdl.so.* | librt.so.* | libpthread.so.* | ld-linux*) ;;
        libz.so.1) depends+=', zlib1g' ;;
        *) die "$executable needs $library; add its Debian package to this script" ;;
    esac
done < <(sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p' <<<"$elf")

umask 022
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
chmod 755 "$tree"
docs="$tree/usr/share/doc/broker"
mkdir -p "$tree"/{DEBIAN,etc/broker,usr/bin,usr/lib/systemd/system} "$docs"
install -m 755 "$executable" "$tree/usr/bin/broker"
# This file must not change between releases: dpkg would replace an unedited copy, and stop to ask about an edited one.
install -m 644 "$here/debian/broker.json" "$tree/etc/broker/broker.json"
sed 's|=/usr/local/bin/broker |=/usr/bin/broker |' "$ROOT/cluster-configs/systemd/broker.service" \
    >"$tree/usr/lib/systemd/system/broker.service"
install -m 644 "$notices" "$docs/THIRD-PARTY-NOTICES.txt"
"$here/sbom.sh" "$notices" >"$docs/broker.cdx.json"
# Minimal systems delete everything in /usr/share/doc except this file.
cat "$ROOT/LICENSE" "$notices" >"$docs/copyright"
gzip -9n <"$ROOT/CHANGELOG.md" >"$docs/changelog.gz"

install -m 755 "$here"/debian/{postinst,prerm,postrm} "$tree/DEBIAN"
echo /etc/broker/broker.json >"$tree/DEBIAN/conffiles"
(cd "$tree" && find usr -type f | LC_ALL=C sort | xargs md5sum) >"$tree/DEBIAN/md5sums"
cat >"$tree/DEBIAN/control" <<TEXT
Package: broker
Version: $version
Architecture: $architecture
Maintainer: ${DEBFULLNAME:-The Broker authors} <${DEBEMAIL:-root@localhost}>
Installed-Size: $(du -sk --apparent-size "$tree" | cut -f 1)
Depends: $depends
Recommends: ca-certificates
Section: net
Priority: optional
Description: Kafka-compatible message broker
 A distributed message broker that speaks the Kafka wire protocol and
 replicates each partition with Raft, and its command-line tools.
TEXT
repository_address | sed 's/^/Homepage: /' >>"$tree/DEBIAN/control"

name="broker_${version}_$architecture.deb"
dpkg-deb --root-owner-group -Zgzip -z6 --build "$tree" "$output/$name" >/dev/null
echo "$name"
