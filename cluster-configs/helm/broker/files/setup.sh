# After an install or upgrade: applies setup.file once all brokers run, so that new topics are spread over them.
set -- /etc/broker-setup/setup.yaml --yes
if [ "$SETUP_PRUNE" = true ]; then set -- "$@" --prune; fi
if [ "$SETUP_ROTATE" = true ]; then set -- "$@" --rotate-password '*'; fi
while IFS= read -r name; do
    if [ -n "$name" ]; then set -- "$@" "--accept-data-loss=$name"; fi
done <<EOF
$SETUP_ACCEPT_DATA_LOSS
EOF

all_running() {
    [ "$(broker cluster status --format json | grep -c '"address"')" -ge "$REPLICAS" ]
}

# A rolling update can stop a broker at any time, so a failure counts only if all still run afterwards.
deadline=$(($(date +%s) + 1800))
failures=0
while [ "$failures" -lt 3 ] && [ "$(date +%s)" -lt "$deadline" ]; do
    if ! all_running; then
        echo "Waiting for $REPLICAS brokers."
    elif broker apply "$@"; then
        exit 0
    elif all_running; then
        failures=$((failures + 1))
    fi
    sleep 5
done
echo "setup.file was not applied completely. Fix the cause above, and upgrade the release again." >&2
exit 1
