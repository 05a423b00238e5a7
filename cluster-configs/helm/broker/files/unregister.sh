# After an upgrade or rollback: unregisters the removed brokers, so that their ids can take replicas again later.
# It never fails the release. The cluster refuses to unregister a broker that has replicas or a metadata vote.
id=$REPLICAS
waited=0
while true; do
    if result=$(broker cluster unregister "$id" 2>&1); then
        echo "$result"
        id=$((id + 1))
        continue
    fi

    case $result in
        *'is not registered'*) exit 0 ;;
        *'is running'*) [ "$waited" -ge 180 ] || { sleep 2; waited=$((waited + 2)); continue; } ;;
    esac
    echo "$result" >&2
    echo "If broker $id was removed, run 'broker cluster unregister $id' yourself." >&2
    exit 0
done
