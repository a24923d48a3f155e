# The shop on Kafka. SHOP_VERSION selects `direct` or `outbox`.
name: shop

x-service: &service
  build: .
  image: shop
  init: true
  restart: always
  environment:
    VERSION: ${SHOP_VERSION:-direct}
    DATABASE_URL: postgresql://shop:shop@db/shop
    KAFKA_BOOTSTRAP: kafka:9092
    SMTP_HOST: smtp
  depends_on:
    db: { condition: service_healthy }
    kafka: { condition: service_started }

services:
  kafka:
    image: apache/kafka:4.1.0
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1

  create-topic:
    image: apache/kafka:4.1.0
    command: /opt/kafka/bin/kafka-topics.sh --bootstrap-server kafka:9092 --create --if-not-exists --topic mails
    depends_on: [kafka]

  db:
    image: postgres:17
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: shop }
    volumes:
      - ./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro
      - data:/var/lib/postgresql/data
    healthcheck:
      test: [CMD, pg_isready, --host, localhost]
      interval: 1s

  smtp:
    image: axllent/mailpit
    environment: { MP_SMTP_BIND_ADDR: "0.0.0.0:25" }

  member-service:
    <<: *service
    command: python member_service.py
    ports: ["8081:8080"]

  order-service:
    <<: *service
    command: python order_service.py
    ports: ["8082:8080"]

  mail-service:
    <<: *service
    command: python mail_service.py

volumes:
  data:
