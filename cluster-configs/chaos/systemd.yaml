# broker chaos verify -b broker-1:9092 --profile prod --scenario systemd.yaml
#
# For brokers that run the unit in ../systemd. You need SSH access to their advertised host names without a prompt, and
# sudo for systemctl there.
name: Failover under systemd
workload: group
rate: 100
repeat: 3

objectives:
  max-lost: 0
  max-duplicated: 0
  max-write-pause: 5s

faults:
  crash: # Restart=on-failure starts the broker again after two seconds.
    inject: [ssh, -oBatchMode=yes, $CHAOS_BROKER_HOST, sudo, systemctl, kill, --signal=KILL, broker]
    heal: [ssh, -oBatchMode=yes, $CHAOS_BROKER_HOST, sudo, systemctl, start, broker]
  freeze:
    inject: [ssh, -oBatchMode=yes, $CHAOS_BROKER_HOST, sudo, systemctl, kill, --signal=STOP, broker]
    heal: [ssh, -oBatchMode=yes, $CHAOS_BROKER_HOST, sudo, systemctl, kill, --signal=CONT, broker]
  stop:
    inject: [ssh, -oBatchMode=yes, $CHAOS_BROKER_HOST, sudo, systemctl, stop, broker]
    heal: [ssh, -oBatchMode=yes, $CHAOS_BROKER_HOST, sudo, systemctl, start, broker]
    timeout: 5m

steps:
  - wait: 10s
  - fault: crash
    target: leader
    for: 5s
  - wait: 10s
  - fault: freeze
    target: leader
    for: 10s
  - wait: 10s
  - fault: stop
    target: coordinator
    for: 10s
