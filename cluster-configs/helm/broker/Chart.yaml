apiVersion: v2
name: broker
description: A Kafka-compatible message broker with a Raft group per partition
version: 0.1.0
appVersion: 0.1.0
# The broker id comes from the pod index label.
kubeVersion: ">=1.28.0-0"
