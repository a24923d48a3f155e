apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: library
  namespace: streaming
spec:
  kafka:
    version: 4.1.0
    listeners:
      - name: tls
        port: 9093
        type: internal
        tls: true
    rack:
      topologyKey: topology.kubernetes.io/zone
    config:
      default.replication.factor: 3
      min.insync.replicas: 2
      offsets.topic.replication.factor: 3
      transaction.state.log.replication.factor: 3
      transaction.state.log.min.isr: 2
      auto.create.topics.enable: false
  entityOperator:
    topicOperator: {}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: controllers
  namespace: streaming
  labels:
    strimzi.io/cluster: library
spec:
  replicas: 3
  roles:
    - controller
  storage:
    type: jbod
    volumes:
      - id: 0
        type: persistent-claim
        size: 20Gi
        kraftMetadata: shared
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: brokers
  namespace: streaming
  labels:
    strimzi.io/cluster: library
spec:
  replicas: 3
  roles:
    - broker
  storage:
    type: jbod
    volumes:
      - id: 0
        type: persistent-claim
        size: 500Gi
        kraftMetadata: shared
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: loans
  namespace: streaming
  labels:
    strimzi.io/cluster: library
spec:
  partitions: 6
  replicas: 3
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: returns
  namespace: streaming
  labels:
    strimzi.io/cluster: library
spec:
  partitions: 6
  replicas: 3
  config:
    retention.ms: 1209600000
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: catalogue
  namespace: streaming
  labels:
    strimzi.io/cluster: library
spec:
  partitions: 3
  replicas: 3
  config:
    cleanup.policy: compact
