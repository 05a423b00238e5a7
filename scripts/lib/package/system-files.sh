# Sourced by image.sh: copies files of this machine's Debian packages into the folder root.

# For the Helm chart's scripts, health checks and the chaos scenario; then for an operator and `kubectl cp`.
PROGRAMS=(sh cat curl cut date grep head mktemp prlimit seq sleep tr df du env id ls mkdir mv rm tar)
LIBRARIES=/usr/lib/$(uname -m)-linux-gnu

# with_libraries FILE...: prints the files, and the libraries that they link.
with_libraries() {
    printf '%s\n' "$@"
    linked_libraries "$@"
}

linked_libraries() {
    env -i LD_LIBRARY_PATH="$LIBRARIES" /usr/bin/ldd "$@" | sed -nE 's|^\s(.* => )?(/usr)?(/\S+) \(.*|/usr\3|p'
}

# copy_files: copies the paths on standard input, following links.
copy_files() {
    mkdir -p root/usr/{bin,lib,lib64}
    ln -sf usr/{bin,lib,lib64} root/
    sort -u | xargs -d '\n' cp --dereference --parents --target-directory=root
}

# owners FILE...: prints their packages. dpkg may know a file of /usr/lib or /usr/bin by its name in /lib or /bin.
owners() {
    local files file list
    mapfile -t files < <(realpath "$@" | sort -u)
    list=$(dpkg-query --search "${files[@]}" "${files[@]#/usr}" 2>/dev/null | grep -E '^\S+: /' || true)$'\n'
    for file in "${files[@]}"; do
        [[ $list == *": $file"$'\n'* || $list == *": ${file#/usr}"$'\n'* ]] \
            || unavailable "$file from a package, to know its licence"
    done
    sed -n 's/: .*//p' <<<"$list"
}

# find_system_files [EXECUTABLE]...: sets $files and $packages, or exits with 77.
find_system_files() {
    local name list
    command -v dpkg-query >/dev/null || unavailable "Debian or Ubuntu, whose packages supply the image's libraries"
    # ldd does not list what is loaded at run time. legacy.so decrypts older PKCS #12 key stores.
    files=("${PROGRAMS[@]/#//usr/bin/}" "$LIBRARIES"/{libssl.so.3,libgcc_s.so.1,ossl-modules/legacy.so})
    for name in "${files[@]}" /usr/share/{ca-certificates/mozilla,zoneinfo/UTC,common-licenses}; do
        [ -e "$name" ] || unavailable "$name for the image: install ca-certificates, curl, tzdata and OpenSSL 3"
    done
    mapfile -t files < <(with_libraries "${files[@]}"; [ $# -eq 0 ] || linked_libraries "$@")
    list=$(owners "${files[@]}") || exit
    mapfile -t packages < <(printf '%s\n' "$list" base-files ca-certificates tzdata | sort -u)
    for name in "${packages[@]%:*}"; do
        files+=("/usr/share/doc/$name/copyright")
        [ -f "${files[-1]}" ] || unavailable "${files[-1]} for the image: reinstall $name with its documentation"
    done
}

# Nothing comes from /etc, which has this machine's own certificate authorities and OpenSSL settings.
copy_system_files() {
    local name
    printf '%s\n' "${files[@]}" /usr/lib/os-release /usr/share/common-licenses/* | copy_files
    tar -cf - -C / --exclude={right,posix,localtime} usr/share/zoneinfo | tar -xf - -C root
    mkdir -p root/{etc/ssl/certs,usr/lib/ssl,var/lib/dpkg/status.d}
    dpkg-query --listfiles ca-certificates | grep '/mozilla/.*\.crt$' | sort | xargs -d '\n' awk 1 \
        >root/etc/ssl/certs/ca-certificates.crt
    ln -s /etc/ssl/certs root/usr/lib/ssl/certs
    ln -s /etc/ssl/certs/ca-certificates.crt root/usr/lib/ssl/cert.pem
    ln -s ../usr/lib/os-release root/etc/os-release
    # Vulnerability scanners read these.
    for name in "${packages[@]}"; do
        dpkg-query --status "$name" >"root/var/lib/dpkg/status.d/${name%:*}"
    done
}
