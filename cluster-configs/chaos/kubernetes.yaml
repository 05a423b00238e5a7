# RELEASE=broker NAMESPACE=default broker chaos verify -b broker:9092 --profile prod --scenario kubernetes.yaml
#
# For the Helm chart in ../helm, where a broker's id is its pod's index. Run it where both the pods' DNS names and the
# Kubernetes API are reachable. kubectl uses its current context.
name: Failover on Kubernetes
workload: group
rate: 100
repeat: 3

objectives:
  max-lost: 0
  max-duplicated: 0
  max-write-pause: 5s

faults:
  delete-pod: # A controlled shutdown. The StatefulSet creates the pod again.
    inject: kubectl -n "${NAMESPACE:?}" delete pod "${RELEASE:?}-$CHAOS_BROKER_ID"
    heal: &ready kubectl -n "${NAMESPACE:?}" rollout status "statefulset/${RELEASE:?}" --timeout=5m
    timeout: 6m
  kill-pod: # SIGKILL after one second.
    inject: kubectl -n "${NAMESPACE:?}" delete pod "${RELEASE:?}-$CHAOS_BROKER_ID" --grace-period=1
    heal: *ready
    timeout: 6m

steps:
  - wait: 10s
  - fault: delete-pod
    target: leader
  - wait: 10s
  - fault: kill-pod
    target: coordinator
