# Sourced by scripts/lib/kubernetes/cluster: builds the images from this machine's files, without a registry.

# copy_jit_build EXECUTABLE: its folder and the .NET runtime.
copy_jit_build() {
    mkdir -p root/usr/share/dotnet
    cp -r "$(dirname "$(realpath "$(type -P dotnet)")")"/{host,shared} root/usr/share/dotnet/
    cp -r "${1%/*}" root/usr/lib/broker
    ln -s "../lib/broker/${1##*/}" root/usr/bin/broker
}

# build_layer EXECUTABLE: layer.tar, with the programs that the chart and the chaos scenario run in a container.
build_layer() {
    local name
    mkdir -p root/usr/{bin,lib,lib64} root/{etc,tmp,var/lib/broker}
    ln -s usr/{bin,lib,lib64} root/
    if [ -f "$1.dll" ]; then copy_jit_build "$1"; else cp "$1" root/usr/bin/broker; fi
    for name in sh cat curl cut grep head mktemp prlimit seq sleep tr; do cp "$(type -P "$name")" root/usr/bin/; done
    # .NET loads the last ones at run time, so ldd does not list them.
    for name in $(ldd root/usr/bin/* | grep -oP '\s\K/\S+' | sort -u) \
        /usr/lib/*-linux-gnu/lib{ssl.so.3,crypto.so.3,rt.so.1}; do
        install -D "$name" "root/usr${name#/usr}"
    done
    tar -cf layer.tar -C root .
}

# image_config DIGEST ENTRYPOINT: the user is that of cluster-configs/docker/Dockerfile.
image_config() {
    cat <<JSON
{
  "architecture": "$(dpkg --print-architecture)",
  "os": "linux",
  "config": { "Entrypoint": $2, "User": "1654:1654", "Env": ["PATH=/usr/bin"] },
  "rootfs": { "type": "layers", "diff_ids": ["sha256:$1"] }
}
JSON
}

# build_images EXECUTABLE ARCHIVE: local/broker, with the chart's default tag, and local/pause for the pods' sandboxes.
build_images() {
    local digest tag
    build_layer "$1"
    digest=$(sha256sum layer.tar | cut -d ' ' -f 1)
    tag=$(sed -n 's/^appVersion: //p' "$ROOT/cluster-configs/helm/broker/Chart.yaml")
    image_config "$digest" '["broker"]' >broker.json
    image_config "$digest" '["sleep", "infinity"]' >pause.json
    cat >manifest.json <<JSON
[
  { "Config": "broker.json", "RepoTags": ["local/broker:$tag"], "Layers": ["layer.tar"] },
  { "Config": "pause.json", "RepoTags": ["local/pause:1"], "Layers": ["layer.tar"] }
]
JSON
    tar -cf "$2" --remove-files layer.tar {broker,pause,manifest}.json
    rm -r root
}
