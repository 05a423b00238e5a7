# Retries a broker command for 30 s while it cannot connect. The Service can still route to a pod that is stopping.
attempt=$(mktemp -d)
broker() {
    retry_until=$(($(date +%s) + 30))
    while true; do
        # Standard error is copied, not captured, so that the job's log shows the progress of a long command.
        echo 0 >"$attempt/code"
        { { env broker "$@" 2>&1 >&3 || echo $? >"$attempt/code"; } | tee "$attempt/errors" >&2; } 3>&1
        read -r code <"$attempt/code"
        if [ "$code" != 1 ] || [ "$(date +%s)" -ge "$retry_until" ] \
            || ! grep -qF "broker: no connection to $BROKER_BOOTSTRAP:" "$attempt/errors"; then
            return "$code"
        fi
        sleep 1
    done
}
