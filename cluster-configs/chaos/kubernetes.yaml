# RELEASE=broker NAMESPACE=default broker chaos verify -b broker.default.svc.cluster.local:9092 \
#     --profile prod --scenario kubernetes.yaml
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
  # A crash. The kubelet restarts the container. Deleting a pod sends SIGTERM first, and process 1 ignores SIGKILL from
  # its own container, so this has the kernel send SIGKILL for an exceeded CPU limit. 137: prlimit was killed with it.
  kill-pod:
    inject: >-
      kubectl -n "${NAMESPACE:?}" exec "${RELEASE:?}-$CHAOS_BROKER_ID" -c broker -- prlimit --pid 1 --cpu=0
      || [ $? = 137 ]
    heal: *ready # May return before the kubelet reports the crash. The run itself also waits for full ISRs.
    timeout: 6m

steps:
  - wait: 10s
  - fault: delete-pod
    target: leader
  - wait: 10s
  - fault: kill-pod
    target: coordinator
