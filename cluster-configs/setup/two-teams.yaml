# yaml-language-server: $schema=setup.schema.json
# Two teams on a secured cluster of three brokers. Each manages the topics and queues under its prefix.
version: 1

cluster:
  configs:
    auto.create.topics.enable: false

topics:
  - name: orders.placed
    partitions: 3
    replicationFactor: 3
    configs:
      retention.ms: 30d
  - name: billing.accounts
    partitions: 2
    configs:
      cleanup.policy: compact

queues:
  - name: orders.emails
    ttl: 1d
    maxLength: 100000
    configs:
      share.delivery.count.limit: 8
  - name: billing.invoices
    singleActiveConsumer: true
    deadLetterTopic: billing.failed

groups:
  - name: billing.ledger
    configs:
      consumer.session.timeout.ms: 50s

teams:
  - prefix: orders.
    maxPartitions: 100
    maxBytes: 500GiB
    minReplicationFactor: 3
    allowRestore: true
  - prefix: billing.
    maxPartitions: 50

protections:
  - { name: orders., prefixed: true }
  - { name: billing., prefixed: true }

quotas:
  - user: orders.app
    producer_byte_rate: 10MiB

users:
  - name: orders.app
    passwordEnv: PASSWORD_ORDERS_APP
  - name: billing.app
    passwordEnv: PASSWORD_BILLING_APP

acls:
  - principal: User:orders.app
    topic: orders.
    group: orders.
    transactionalId: orders.
    prefixed: true
    operations: [All]
  - principal: User:billing.app
    role: billing.team
  - principal: Role:billing.team
    topic: billing.
    group: billing.
    transactionalId: billing.
    prefixed: true
    operations: [All]
  - principal: Role:billing.team
    topic: orders.placed
    operations: [Read]
