# Sets what Kubernetes cannot put into a variable, and starts the broker.
set -eu
if [ -f "${TMPDIR:-/tmp}/rack" ]; then
    BROKER__BROKER_RACK=$(cat "${TMPDIR:-/tmp}/rack")
    export BROKER__BROKER_RACK
fi
if [ -n "${NODE_PORT:-}" ]; then
    export BROKER__LISTENERS_EXTERNAL_ADVERTISED="$EXTERNAL_HOST:$((NODE_PORT + 1 + BROKER__BROKER_ID))"
fi
exec broker "$@"
