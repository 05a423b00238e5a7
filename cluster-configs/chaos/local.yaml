# broker chaos run --scenario local.yaml
name: Leader failover
repeat: 3

objectives:
  max-lost: 0
  max-write-pause: 5s

steps:
  - wait: 2s
  - fault: kill
    target: leader
    for: 5s
  - wait: 2s
  - fault: isolate
    target: metadata-leader
    for: 5s
