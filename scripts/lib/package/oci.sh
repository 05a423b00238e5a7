# Sourced by image.sh: writes an image of one layer, using the current folder. The same input gives the same bytes.

# archive TAR-ARGUMENT...
archive() {
    tar --format=gnu --sort=name --mtime="@${SOURCE_DATE_EPOCH:-0}" --numeric-owner --owner=0 --group=0 "$@"
}

digest() {
    sha256sum "$1" | cut -d ' ' -f 1
}

# descriptor FILE TYPE: stores the file as a blob, and prints the JSON members that refer to it.
descriptor() {
    local sum
    sum=$(digest "$1")
    ln "$1" "blobs/sha256/$sum"
    echo "\"mediaType\": \"application/vnd.oci.image.$2\", \"digest\": \"sha256:$sum\", \"size\": $(stat -c %s "$1")"
}

# write_image LAYER NAME:TAG CONFIG ARCHIVE: an OCI layout. Its manifest.json is for Docker's classic image store.
write_image() {
    local platform config layer manifest
    platform="\"architecture\": \"$(dpkg --print-architecture)\", \"os\": \"linux\""
    mkdir -p blobs/sha256
    gzip --no-name -4 <"$1" >layer.gz
    cat >config.json <<JSON
{
  "created": "$(date -u -d "@${SOURCE_DATE_EPOCH:-0}" +%FT%TZ)",
  $platform,
  "config": $3,
  "rootfs": { "type": "layers", "diff_ids": ["sha256:$(digest "$1")"] },
  "history": [{ "created": "$(date -u -d "@${SOURCE_DATE_EPOCH:-0}" +%FT%TZ)", "created_by": "scripts/package" }]
}
JSON
    config=$(descriptor config.json config.v1+json)
    layer=$(descriptor layer.gz layer.v1.tar+gzip)
    cat >image.json <<JSON
{
  "schemaVersion": 2,
  "mediaType": "application/vnd.oci.image.manifest.v1+json",
  "config": { $config },
  "layers": [{ $layer }]
}
JSON
    manifest=$(descriptor image.json manifest.v1+json)
    cat >index.json <<JSON
{
  "schemaVersion": 2,
  "mediaType": "application/vnd.oci.image.index.v1+json",
  "manifests": [{
    $manifest,
    "platform": { $platform },
    "annotations": {
      "io.containerd.image.name": "docker.io/library/$2",
      "org.opencontainers.image.ref.name": "${2#*:}"
    }
  }]
}
JSON
    cat >manifest.json <<JSON
[{ "RepoTags": ["$2"], "Config": "blobs/sha256/$(digest config.json)", "Layers": ["blobs/sha256/$(digest layer.gz)"] }]
JSON
    echo '{ "imageLayoutVersion": "1.0.0" }' >oci-layout
    archive -cf "$4" oci-layout index.json manifest.json blobs
}
