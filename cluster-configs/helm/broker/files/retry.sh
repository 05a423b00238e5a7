# Retries a broker command for 30 s if its connection to the Service fails, which can route to a pod that is stopping.
attempt=$(mktemp -d)

# Copies each line as it arrives, so that the job's log shows the progress of a long command. The image has no tee.
copy_errors() {
    while IFS= read -r line || [ -n "$line" ]; do
        printf '%s\n' "$line" >&2
        printf '%s\n' "$line"
    done >"$attempt/errors"
}

# Errors that name a broker's own address are not retried, because the command may have taken effect.
service_failed() {
    grep -qF -e "broker: no connection to $BROKER_BOOTSTRAP:" -e "broker: $BROKER_BOOTSTRAP did not respond" \
        -e "broker: the connection to $BROKER_BOOTSTRAP was lost" "$attempt/errors"
}

broker() {
    retry_until=''
    while true; do
        echo 0 >"$attempt/code"
        { { env broker "$@" 2>&1 >&3 || echo $? >"$attempt/code"; } | copy_errors; } 3>&1
        read -r code <"$attempt/code"
        # Counted from the first failure, which may itself be a long timeout.
        [ -n "$retry_until" ] || retry_until=$(($(date +%s) + 30))
        if [ "$code" != 1 ] || [ "$(date +%s)" -ge "$retry_until" ] || ! service_failed; then
            return "$code"
        fi
        sleep 1
    done
}
