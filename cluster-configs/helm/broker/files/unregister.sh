# After an upgrade or rollback: unregisters the removed brokers, so that their ids can take replicas again later.
# It never fails the release. The cluster refuses to unregister a broker that has replicas or a metadata vote.
id=$REPLICAS
deadline=$(($(date +%s) + 180))
while connect; do
    if result=$(broker cluster unregister "$id" 2>&1); then
        echo "$result"
        id=$((id + 1))
        continue
    fi

    member=$(membership "$id")
    [ "$member" != unknown ] || exit 0
    if [ -z "$member" ] || has_replicas "$id" || [ "$(date +%s)" -ge "$deadline" ]; then
        echo "$result" >&2
        break
    fi

    # The broker is still registered, so the command had no effect. Its pod may not have stopped yet.
    sleep 2
done
echo "If broker $id was removed, run 'broker cluster unregister $id' yourself." >&2
