#!/usr/bin/env bash
# usage: scripts/lib/package/notices.sh DEPS_JSON
#
# Prints the licences of all third-party code in a build, from its broker.deps.json and the restored packages.
# Fails on a licence whose text it does not have. sbom.sh reads the list.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../build.sh"

if [ $# -ne 1 ] || [ ! -f "$1" ]; then die "needs the broker.deps.json of a build"; fi
cache=$(cd "$ROOT" && dotnet nuget locals global-packages --list | sed -n 's/^[^/]*: //p')
texts=() sums=''

# field NAME: an element of the package's .nuspec.
field() {
    sed -n "s|.*<$1>\([^<]*\)</.*|\1|p" "$folder"/*.nuspec | sed "s/&amp;/\&/g; s/&lt;/</g; s/&gt;/>/g" | head -n 1
}

# cite FILE: refers to the file's text. Many packages have the same text, which is printed once.
cite() {
    local sum number
    sum=$(tr -d '\r' <"$1" | cksum)
    number=$(grep -nxF "$sum" <<<"$sums" | cut -d : -f 1) || {
        texts+=("$1")
        sums+="$sum"$'\n'
        number=${#texts[@]}
    }
    echo "  See text $number (${1##*/})"
}

cite_files() {
    local file
    while read -r file; do cite "$file"; done < <(find "$@" | LC_ALL=C sort)
}

# describe_package ID: the package in $folder.
describe_package() {
    local license copyright
    license=$(field 'license type="expression"')
    # These name their licence only by a link or a file.
    case $license:$1 in
        :K4os.* | :System.Security.Cryptography.ProtectedData) license=MIT ;;
        :Apache.Arrow) license=Apache-2.0 ;;
        :HdrHistogram) license=HdrHistogram ;;
        # Of a choice of licences, the project takes its own.
        'Apache-2.0 OR '*) license=Apache-2.0 ;;
    esac
    copyright=$(field copyright)
    echo "  ${copyright:-Copyright $(field authors)}"
    [ -z "$license" ] || echo "  Licence: ${license/HdrHistogram/CC0-1.0 OR BSD-2-Clause}"
    field projectUrl | sed 's/^/  /'
    if [ -z "$(find "$folder" -maxdepth 1 -type f -iname 'licen[sc]e*')" ]; then
        [ "$license" = Apache-2.0 ] || [ -f "$here/licenses/$license.txt" ] \
            || die "$1 has the licence '${license:-unknown}'; review it, and add its text to $here/licenses"
        if [ "$license" = Apache-2.0 ]; then cite "$ROOT/LICENSE"; else cite "$here/licenses/$license.txt"; fi
    fi
    cite_files "$folder" -maxdepth 2 -type f \( -iname 'licen[sc]e*' -o -iname '*notice*' \)
}

libraries=$(tr -d '\r' <"$1" | awk -F '"' '
    /^  "libraries"/ { inside = 1 }
    inside && /^    "/ { library = $2 }
    inside && $2 == "type" && $4 != "project" && library !~ /^Broker\./ { print library }')
[ -n "$libraries" ] || die "$1 lists no packages"

echo "Broker contains the third-party software below. The texts of the licences and notices follow the list."
for library in $libraries; do
    id=${library%/*} version=${library#*/}
    id=${id#runtimepack.}
    folder="${cache%/}/$(tr '[:upper:]' '[:lower:]' <<<"$id/$version")"
    printf '\n%s %s\n' "$id" "$version"
    if [ -d "$folder" ]; then
        describe_package "$id"
    elif [[ $library == runtimepack.* ]]; then
        # An SDK that a Linux distribution built has the runtime in its own folder.
        sdk=$(dirname "$(realpath "$(command -v dotnet)")")
        cite "$sdk/LICENSE.txt"
        cite "$sdk/ThirdPartyNotices.txt"
    else
        die "$id $version is not in $cache; restore the project first"
    fi
done

# Code that is copied into src/, such as a library for the console, keeps its licence file beside it.
while read -r file; do
    printf '\n%s\n' "$(dirname "${file#"$ROOT/"}")"
    cite "$file"
done < <(find "$ROOT/src" \( -name bin -o -name obj \) -prune -o -type f \( -name 'LICEN[SC]E*' -o -name 'NOTICE*' \) -print)

number=0
for file in "${texts[@]}"; do
    printf '\n======== Text %d ========\n\n' $((number += 1))
    tr -d '\r' <"$file"
done
