version: "2.2"
services:
  zookeeper:
    image: wurstmeister/zookeeper
  kafka:
    image: wurstmeister/kafka:2.13-2.7.1
    scale: 3
    environment:
      - KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181
      - KAFKA_LISTENERS=PLAINTEXT://:9092
      - KAFKA_CREATE_TOPICS=visits:6:3,profiles:1:1:compact
    volumes:
      - /kafka
