image:
  # Build cluster-configs/docker/Dockerfile and push it to your registry.
  repository: ""
  # Empty: the chart's appVersion.
  tag: ""
  pullSecrets: []

# Broker ids are the pod ordinals, from 0. Decommission a broker before you scale it away.
replicas: 3
# The first pods are the metadata voters; also the default replication factor. Do not change it after installing.
voters: 3

security:
  # false turns off TLS, authentication and ACLs.
  enabled: true
  # A secret with tls.crt, tls.key and ca.crt. Empty: RELEASE-tls.
  tlsSecret: ""
  # A secret whose key "password" is the initial password of the user admin. Empty: RELEASE-admin.
  adminSecret: ""
  # A secret whose key "secret" authenticates brokers to each other. Set it if you turn off TLS between brokers, with
  # enabled: false or in config.
  peerSecret: ""

# Broker settings with dotted keys, such as log.retention.hours: 72. They override the chart's.
config: {}

storage:
  size: 100Gi
  # Empty: the cluster's default class.
  className: ""

resources:
  requests: { cpu: "1", memory: 2Gi }
  limits: { memory: 2Gi }

# required: one broker per node. preferred: brokers may share a node, and then fail together.
antiAffinity: required
nodeSelector: {}
tolerations: []
podAnnotations: {}

# A pause in rolling updates after a restarted broker has caught up, for clients to reconnect.
minReadySeconds: 30
clusterDomain: cluster.local
