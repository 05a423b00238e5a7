# Sourced by scripts/lib/kubernetes/cluster.
. "$ROOT/scripts/lib/package/system-files.sh"
. "$ROOT/scripts/lib/package/oci.sh"

# Writes pause.tar, the image of the pods' sandboxes, which a kubelet would otherwise pull.
build_pause_image() (
    mkdir pause
    cd pause || exit
    with_libraries /usr/bin/sleep | copy_files
    archive -cf layer.tar -C root .
    write_image layer.tar pause:1 '{ "Entrypoint": ["/usr/bin/sleep", "infinity"], "User": "65535" }' ../pause.tar
)
