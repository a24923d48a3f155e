x-node: &node
  image: apache/kafka:4.0.0
  restart: unless-stopped
x-settings: &settings
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@ash:9093,2@birch:9093,3@cedar:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_LOG_DIRS: /var/lib/kafka/data
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 3
services:
  ash:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://ash:9092
    volumes: ["ash:/var/lib/kafka/data"]
  birch:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://birch:9092
    volumes: ["birch:/var/lib/kafka/data"]
  cedar:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://cedar:9092
    volumes: ["cedar:/var/lib/kafka/data"]
  setup:
    image: apache/kafka:4.0.0
    depends_on: [ash, birch, cedar]
    entrypoint: [bash, -c]
    command:
      - |
        cd /opt/kafka/bin
        ./kafka-topics.sh --bootstrap-server ash:9092 --create --topic orders --partitions 6 --replication-factor 3
        ./kafka-topics.sh --bootstrap-server ash:9092 --create --topic payments --partitions 3 --replication-factor 3
volumes:
  ash:
  birch:
  cedar:
