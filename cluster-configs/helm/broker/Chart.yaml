apiVersion: v2
name: broker
description: A Kafka-compatible message broker with a Raft group per partition
version: 2.0.0
appVersion: 2.0.0
# The broker id comes from the pod index label.
kubeVersion: ">=1.28.0-0"
