# Sourced by scripts/package, whose `build` and `$work` it uses: self-contained builds for other platforms.
# The libraries are the same for every platform, so each build compiles only Broker.Cli again.

# package_platform RID NAME OUTPUT [FILE]...: writes OUTPUT/NAME.zip for Windows, or else OUTPUT/NAME.tar.gz. The
# archive holds the folder NAME with the executable, the .NET runtime, their licence notices and SBOM, and the FILEs.
package_platform() {
    local rid=$1 name=$2 output
    output=$(cd "$3" && pwd)
    shift 3
    local staging="${work:?}/$rid-archive"
    echo "Building the self-contained $rid executable..." >&2
    build "$rid" publish src/Broker.Cli --runtime "$rid" --self-contained -p:PublishReadyToRun=true
    rm -rf "$staging"
    mkdir -p "$staging"
    mv "$work/$rid" "$staging/$name"
    rm -f "$staging/$name"/*.xml
    "$ROOT/scripts/lib/package/notices.sh" "$staging/$name/broker.deps.json" >"$staging/$name/THIRD-PARTY-NOTICES.txt"
    "$ROOT/scripts/lib/package/sbom.sh" "$staging/$name/THIRD-PARTY-NOTICES.txt" >"$staging/$name/broker.cdx.json"
    [ $# -eq 0 ] || install -m 644 "$@" "$staging/$name"
    case $rid in
        win-*) zip_folder "$staging" "$output/$name.zip" ;;
        *) tar_folder "$staging" "$name" "$output" ;;
    esac
    rm -rf "$staging"
}

# tar_folder PARENT NAME OUTPUT: writes OUTPUT/NAME.tar.gz.
tar_folder() {
    tar -czf "$3/$2.tar.gz" -C "$1" --owner=0 --group=0 --mode=u=rwX,go=rX "$2"
}

# zip_folder FOLDER ARCHIVE: uses the SDK, because zip is often not installed.
zip_folder() {
    cat >"$work/zip.proj" <<'XML'
<Project>
  <Target Name="Zip">
    <ZipDirectory SourceDirectory="$(ZIP_FOLDER)" DestinationFile="$(ZIP_ARCHIVE)" Overwrite="true" />
  </Target>
</Project>
XML
    ZIP_FOLDER=$1 ZIP_ARCHIVE=$2 dotnet msbuild "$work/zip.proj" -nologo -v:q -tl:off -nodeReuse:false >&2
}
