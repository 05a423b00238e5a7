# Reads from the Kubernetes API. These scripts run in the broker's image, with a POSIX shell and curl.
set -eu

# fetch PATH: stores the object for "member". Returns 1 if it does not exist, and exits on any other error.
fetch() {
    account=/var/run/secrets/kubernetes.io/serviceaccount
    object=${object:-$(mktemp)}
    status=$(curl --silent --show-error --noproxy '*' --max-time 30 --retry 5 --retry-connrefused \
        --cacert "$account/ca.crt" --header "Authorization: Bearer $(cat "$account/token")" \
        --output "$object" --write-out '%{http_code}' "https://kubernetes.default.svc$1") || exit 1
    case $status in
        200) ;;
        404) return 1 ;;
        *) echo "GET $1 returned $status: $(cat "$object")" >&2; exit 1 ;;
    esac
}

# member NAME: the first string or number of that name in the fetched object, or nothing.
member() {
    tr '{},' '\n' <"$object" | tr -d ' ' | grep -F "\"$1\":" | head -n 1 | cut -d : -f 2- | tr -d '"'
}
