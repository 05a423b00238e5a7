# Retries a broker command for 30 s while it cannot connect. The Service can still route to a pod that is stopping.
attempt=$(mktemp -d)

# Copies each line as it arrives, so that the job's log shows the progress of a long command. The image has no tee.
copy_errors() {
    while IFS= read -r line || [ -n "$line" ]; do
        printf '%s\n' "$line" >&2
        printf '%s\n' "$line"
    done >"$attempt/errors"
}

broker() {
    retry_until=$(($(date +%s) + 30))
    while true; do
        echo 0 >"$attempt/code"
        { { env broker "$@" 2>&1 >&3 || echo $? >"$attempt/code"; } | copy_errors; } 3>&1
        read -r code <"$attempt/code"
        if [ "$code" != 1 ] || [ "$(date +%s)" -ge "$retry_until" ] \
            || ! grep -qF "broker: no connection to $BROKER_BOOTSTRAP:" "$attempt/errors"; then
            return "$code"
        fi
        sleep 1
    done
}
