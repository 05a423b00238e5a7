# Sourced by the scripts that record where a build comes from.

project_version() {
    sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$ROOT/Directory.Build.props"
}

# Prints nothing without git, a clone or a remote.
from_git() {
    git -c safe.directory='*' --git-dir "$ROOT/.git" "$@" 2>/dev/null || true
}

# web_address REMOTE: prints it without credentials, or nothing if it is local or has no known web address. The host
# of an SSH remote may be an alias, so only those of public services count.
web_address() {
    local remote=${1%/} user='([^/]*@)?' path='([[:alnum:]_~][[:alnum:]_.~/-]*)'
    local service='(github\.com|gitlab\.com|codeberg\.org|bitbucket\.org)' form
    for form in "^https://$user([[:alnum:].-]+\.[[:alpha:]]+(:[0-9]+)?)/$path\$" \
        "^[a-z+]+://$user$service(:[0-9]+)?/$path\$" "^$user$service:(/)?$path\$"; do
        if [[ ${remote%.git} =~ $form ]]; then
            echo "https://${BASH_REMATCH[2]}/${BASH_REMATCH[4]}"
            return
        fi
    done
}

repository_address() {
    web_address "$(from_git remote get-url origin)"
}
