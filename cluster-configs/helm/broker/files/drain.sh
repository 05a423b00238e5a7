# Before an upgrade or rollback: moves replicas and metadata votes off the brokers that it will remove.
current=0
if fetch "$STATEFULSET/scale"; then current=$(member replicas); fi
if [ "${current:-0}" -le "$REPLICAS" ]; then
    echo "No broker is being removed."
    exit 0
fi

drained=''
cancel() {
    echo "The brokers could not be drained, so none is removed." >&2
    for id in $drained; do broker cluster decommission "$id" --cancel || true; done
}
trap cancel EXIT

for id in $(seq "$((current - 1))" -1 "$REPLICAS"); do
    if plan=$(broker cluster decommission "$id" --plan 2>&1); then
        drained="$drained $id"
        broker cluster decommission "$id"
    else
        echo "$plan" >&2
        # For example, its pod was never scheduled.
        case $plan in *'is not running and has no replicas'*) ;; *) exit 1 ;; esac
    fi

    quorum=$(broker cluster voters list --format json)
    voters=$(echo "$quorum" | tr -d ' \n' | grep -o '"voters":[^]]*' | grep -o '"id":[0-9]*' | cut -d : -f 2)
    if echo "$voters" | grep -qx "$id"; then
        broker cluster voters replace "$id" "$(seq 0 "$((REPLICAS - 1))" | grep -vxF "$voters" | head -n 1)"
    fi
done
trap - EXIT
