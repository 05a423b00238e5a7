#!/usr/bin/env bash
# usage: scripts/lib/package/sbom.sh NOTICES [SYSTEM-PACKAGE]...
#
# Prints a CycloneDX 1.6 bill of materials: the list that notices.sh wrote, and the named packages of this machine.
set -euo pipefail
. "$(dirname "$0")/../build.sh"
. "$ROOT/scripts/lib/repository.sh"
[ -r "${1:-}" ] || die "needs the licence notices of a build"

# component NAME VERSION PURL LICENSES
component() {
    local purl=${3//+/%2B}
    printf '    { "type": "library", "name": "%s", "version": "%s", "bom-ref": "%s", "purl": "%s", ' \
        "$1" "$2" "$purl" "$purl"
    printf '"licenses": [%s] },\n' "$4"
}

named_licenses() {
    tr -d '\\"\t' | sed 's/.*/{ "license": { "name": "&" } }/' | paste -s -d , -
}

libraries() {
    local name version license purl
    awk -v RS= -F '\n' '/^======== / { exit } NR > 1 {
        license = ""
        for (line = 2; line <= NF; line++) if (sub(/^  Licence: /, "", $line)) license = $line
        split($1, words, " ")
        print words[1] "|" words[2] "|" license
    }' "$1" | while IFS='|' read -r name version license; do
        purl="pkg:nuget/$name@$version"
        [ -n "$version" ] || purl="pkg:generic/${name##*/}" # Copied into src/.
        [ -z "$license" ] || license="{ \"expression\": \"$license\" }"
        component "$name" "$version" "$purl" "${license:-$(named_licenses <<<'See THIRD-PARTY-NOTICES.txt')}"
    done
}

# A copyright file covers the whole source package, and its licence names are not SPDX identifiers.
system_licenses() {
    local file=/usr/share/doc/$1/copyright
    { grep -oP '^License: *\K\S.*' "$file" || grep -oP 'common-licenses/\K[\w.-]*\w' "$file" || true; } \
        | LC_ALL=C sort -u
    echo "See $file"
}

system_packages() {
    local distribution name version architecture source qualifiers
    # shellcheck disable=SC1091
    distribution=$(. /usr/lib/os-release && echo "$ID-${VERSION_ID:-unstable}")
    dpkg-query -W -f '${Package} ${Version} ${Architecture} ${source:Package}%40${source:Version}\n' "$@" \
        | while read -r name version architecture source; do
            qualifiers="arch=$architecture&distro=$distribution&upstream=$source"
            component "$name" "$version" "pkg:deb/${distribution%-*}/$name@$version?$qualifiers" \
                "$(system_licenses "$name" | named_licenses)"
        done
}

components=$(libraries "$1")
type=application address=$(repository_address) references=''
[ $# -eq 1 ] || type=container components+=$'\n'$(system_packages "${@:2}")
[ -n "$components" ] || die "$1 lists no libraries"
[ -z "$address" ] || references="{ \"type\": \"vcs\", \"url\": \"$address\" }"
committed=$(from_git log -1 --no-show-signature --format=%cI) # Keeps the image reproducible.
cat <<JSON
{
  "bomFormat": "CycloneDX",
  "specVersion": "1.6",
  "version": 1,
  "metadata": {
    "timestamp": "${committed:-$(date -u +%FT%TZ)}",
    "component": {
      "type": "$type",
      "name": "broker",
      "version": "$(project_version)",
      "licenses": [{ "expression": "Apache-2.0" }],
      "externalReferences": [$references]
    }
  },
  "components": [
${components%,}
  ]
}
JSON
