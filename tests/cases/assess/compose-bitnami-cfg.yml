x-settings: &settings
  KAFKA_KRAFT_CLUSTER_ID: b2RyYWRlay1leGFtcGxlMQ
  KAFKA_CFG_PROCESS_ROLES: controller,broker
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 0@elm:9093,1@fir:9093,2@oak:9093
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
services:
  elm:
    image: bitnamilegacy/kafka:3.7.1-debian-12-r4
    environment:
      <<: *settings
      KAFKA_CFG_NODE_ID: 0
    volumes: ["elm:/bitnami/kafka"]
  fir:
    image: bitnamilegacy/kafka:3.7.1-debian-12-r4
    environment:
      <<: *settings
      KAFKA_CFG_NODE_ID: 1
    volumes: ["fir:/bitnami/kafka"]
  oak:
    image: bitnamilegacy/kafka:3.7.1-debian-12-r4
    environment:
      <<: *settings
      KAFKA_CFG_NODE_ID: 2
    volumes: ["oak:/bitnami/kafka"]
volumes:
  elm:
  fir:
  oak:
