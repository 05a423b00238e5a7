# Before an upgrade or rollback: moves replicas and metadata votes off the brokers that it will remove.
current=0
if fetch "$STATEFULSET/scale"; then current=$(member replicas); fi
if [ "${current:-0}" -le "$REPLICAS" ]; then
    echo "No broker is being removed."
    exit 0
fi

connect
drained=''
cancel() {
    echo "The brokers could not be drained, so none is removed." >&2
    for id in $drained; do broker cluster decommission "$id" --cancel || true; done
}
trap cancel EXIT

for id in $(seq "$((current - 1))" -1 "$REPLICAS"); do
    if [ "$(membership "$id")" = unknown ]; then
        # For example, its pod was never scheduled.
        echo "Broker $id is not registered."
    else
        # The plan fails before anything moves if a replica has no destination, but also for a stopped, empty broker.
        if is_running "$id"; then broker cluster decommission "$id" --plan >/dev/null; fi
        drained="$drained $id"
        broker cluster decommission "$id"
    fi

    quorum=$(broker cluster voters list --format json)
    voters=$(echo "$quorum" | tr -d ' \n' | grep -o '"voters":[^]]*' | grep -o '"id":[0-9]*' | cut -d : -f 2)
    if echo "$voters" | grep -qx "$id"; then
        broker cluster voters replace "$id" "$(seq 0 "$((REPLICAS - 1))" | grep -vxF "$voters" | head -n 1)"
    fi
done
trap - EXIT
