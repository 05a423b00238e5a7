# Writes the profile with which broker commands log in as admin, unless hooks.profileSecret provides one.
set -eu
if [ -z "${BROKER_PROFILE:-}" ]; then
    BROKER_PROFILE=$(mktemp)
    {
        echo "security.protocol=$PROTOCOL"
        case $PROTOCOL in *SSL) echo "ssl.ca.location=/etc/broker/ca.crt" ;; esac
        case $PROTOCOL in SASL*) printf 'sasl.mechanism=%s\nsasl.username=admin\n' "$MECHANISM" ;; esac
    } >"$BROKER_PROFILE"
    BROKER_PASSWORD=$(tr -d '\r' 2>/dev/null </etc/broker/admin.password || true)
    export BROKER_PROFILE BROKER_PASSWORD
fi
