#!/usr/bin/env bash
# usage: scripts/lib/package/checksums.sh FOLDER NAME...
#
# Writes FOLDER/SHA256SUMS for the named files, and for those that it listed before and that still exist.
set -euo pipefail

cd "$1"
shift
tool=(sha256sum)
command -v sha256sum >/dev/null || tool=(shasum -a 256) # macOS
names=$({ printf '%s\n' "$@"; [ ! -f SHA256SUMS ] || cut -c 67- SHA256SUMS; } | LC_ALL=C sort -u)
for name in "$@"; do
    [ -f "$name" ] || { echo "checksums.sh: no such file: $PWD/$name" >&2; exit 1; }
done
while read -r name; do
    [ ! -f "$name" ] || "${tool[@]}" "$name"
done <<<"$names" >SHA256SUMS
