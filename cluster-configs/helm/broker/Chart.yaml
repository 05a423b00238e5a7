apiVersion: v2
name: broker
description: A Kafka-compatible message broker with a Raft group per partition
version: 1.4.0
appVersion: 1.4.0
# The broker id comes from the pod index label.
kubeVersion: ">=1.28.0-0"
