# Sourced by the scripts that use tools from conda-forge.

# need_conda PREFIX PACKAGE...: installs the packages if micromamba is available, and puts them on the PATH.
need_conda() {
    local prefix=$1
    shift
    if [ -z "${BROKER_NO_INSTALL:-}" ] && command -v micromamba >/dev/null \
        && ! grep -qsFx "$*" "$prefix/installed"; then
        echo "installing $*" >&2
        rm -rf "$prefix"
        micromamba create -q -y -p "$prefix" -c conda-forge "$@" >&2 || return
        echo "$*" >"$prefix/installed"
    fi
    PATH="$prefix/bin:$PATH"
}
