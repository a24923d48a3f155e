# Written for version 21 of the chart, and later given the keys that version 30 asked for.
replicaCount: 5
defaultReplicationFactor: 3
offsetsTopicReplicationFactor: 3

persistence:
  enabled: true

extraEnvVars:
  - name: KAFKA_CFG_MIN_INSYNC_REPLICAS
    value: "2"

image:
  tag: 3.8.1-debian-12-r0

controller:
  replicaCount: 3

listeners:
  client:
    protocol: SASL_PLAINTEXT

sasl:
  client:
    users: [orchard]
    passwords: not-a-real-password

extraConfig: |
  # Two weeks.
  log.retention.hours=336
  num.partitions=3

provisioning:
  enabled: true
  topics:
    - name: harvests
      partitions: 6
    - name: shipments
      partitions: 3
      replicationFactor: 3
      config:
        min.insync.replicas: 2
