# After an upgrade: waits until every pod runs the new revision and the cluster is healthy, then finalizes.
until fetch "$STATEFULSET" && [ "$(member observedGeneration)" = "$(member generation)" ] \
    && [ "$(member updatedReplicas)" = "$REPLICAS" ] && [ "$(member readyReplicas)" = "$REPLICAS" ]; do
    echo "Waiting for the rolling update."
    sleep 5
done
connect
broker cluster health --watch
broker cluster finalize
