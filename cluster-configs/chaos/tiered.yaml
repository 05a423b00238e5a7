# broker chaos run --scenario tiered.yaml
name: Tiered storage
repeat: 2

objectives:
  max-lost: 0
  max-write-pause: 5s

steps:
  - wait: 4s
  - fault: store-outage
    target: all
    for: 8s
  - wait: 2s
  - fault: kill
    target: leader
    for: 3s
  - fault: store-outage
    target: leader
    for: 4s
  - fault: wipe
    target: leader
    for: 2s
