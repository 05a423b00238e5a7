# Three brokers with TLS, SCRAM and ACLs. Create ./secrets first: see docs/operate/deployment.md.
name: broker

x-broker: &broker
  # With BROKER_IMAGE=broker:2.0.0, runs that image instead of building one.
  image: ${BROKER_IMAGE:-}
  build:
    context: ../..
    dockerfile: cluster-configs/docker/Dockerfile
  restart: unless-stopped
  stop_grace_period: 130s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: 524288
  healthcheck:
    test: [CMD, curl, -fsS, --cacert, /run/secrets/ca.crt, "https://localhost:8080/health/ready"]
    interval: 5s
    start_period: 5m

x-settings: &settings
  BROKER__DATA_DIR: /var/lib/broker/data
  BROKER__METADATA_VOTERS: 1@broker-1:9192,2@broker-2:9192,3@broker-3:9192
  # "client" serves other containers, and "host" the published port.
  BROKER__LISTENERS_CLIENT_BIND: 0.0.0.0:9092
  BROKER__LISTENERS_HOST_BIND: 0.0.0.0:19092
  BROKER__HTTP_BIND: 0.0.0.0:8080
  BROKER__NUM_PARTITIONS: "3"
  BROKER__DEFAULT_REPLICATION_FACTOR: "3"
  BROKER__LISTENER_SECURITY_PROTOCOL_MAP: client:SASL_SSL,host:SASL_SSL
  BROKER__SECURITY_INTER_BROKER_PROTOCOL: SSL
  BROKER__HTTP_SSL_ENABLE: "true"
  BROKER__SSL_TRUSTSTORE_LOCATION: /run/secrets/ca.crt
  BROKER__SASL_BOOTSTRAP_USER: admin
  BROKER__SASL_BOOTSTRAP_PASSWORD_FILE: /run/secrets/admin.password
  BROKER__AUTHORIZER_CLASS_NAME: StandardAuthorizer
  BROKER__PRINCIPAL_PREFIX_ENABLE: "true"
  BROKER__SUPER_USERS: User:admin

services:
  broker-1:
    <<: *broker
    environment:
      <<: *settings
      BROKER__BROKER_ID: "1"
      BROKER__LISTENERS_HOST_ADVERTISED: localhost:9092
      BROKER__SSL_KEYSTORE_LOCATION: /run/secrets/broker-1.pem
    ports: ["127.0.0.1:9092:19092"]
    secrets: [ca.crt, admin.password, broker-1.pem]
    volumes: ["data-1:/var/lib/broker"]

  broker-2:
    <<: *broker
    environment:
      <<: *settings
      BROKER__BROKER_ID: "2"
      BROKER__LISTENERS_HOST_ADVERTISED: localhost:9093
      BROKER__SSL_KEYSTORE_LOCATION: /run/secrets/broker-2.pem
    ports: ["127.0.0.1:9093:19092"]
    secrets: [ca.crt, admin.password, broker-2.pem]
    volumes: ["data-2:/var/lib/broker"]

  broker-3:
    <<: *broker
    environment:
      <<: *settings
      BROKER__BROKER_ID: "3"
      BROKER__LISTENERS_HOST_ADVERTISED: localhost:9094
      BROKER__SSL_KEYSTORE_LOCATION: /run/secrets/broker-3.pem
    ports: ["127.0.0.1:9094:19092"]
    secrets: [ca.crt, admin.password, broker-3.pem]
    volumes: ["data-3:/var/lib/broker"]

secrets:
  ca.crt: { file: secrets/ca.crt }
  admin.password: { file: secrets/admin.password }
  broker-1.pem: { file: secrets/broker-1.pem }
  broker-2.pem: { file: secrets/broker-2.pem }
  broker-3.pem: { file: secrets/broker-3.pem }

volumes:
  data-1:
  data-2:
  data-3:
