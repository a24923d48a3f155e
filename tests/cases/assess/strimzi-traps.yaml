# A topic may come before its cluster.
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata:
  name: berth-changes
  labels:
    strimzi.io/cluster: harbour
spec:
  topicName: berth_changes
  partitions: 3
  replicas: 1
---
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata:
  name: harbour
  annotations:
    strimzi.io/node-pools: enabled
    strimzi.io/kraft: enabled
spec:
  kafka:
    version: 3.9.0
    replicas: 5
    listeners:
      - name: plain
        port: 9092
        type: internal
        tls: false
    config:
      default.replication.factor: 3
      min.insync.replicas: "2"
      offsets.topic.replication.factor: 3
      broker.rack: east
  entityOperator:
    topicOperator: {}
---
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata:
  name: controllers
  labels:
    strimzi.io/cluster: harbour
spec:
  replicas: 3
  roles: [controller]
  storage:
    type: persistent-claim
    size: 10Gi
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata:
  name: brokers
  labels:
    strimzi.io/cluster: harbour
spec:
  replicas: 3
  roles: [broker]
  storage:
    type: jbod
    volumes:
      - id: 0
        type: ephemeral
        kraftMetadata: shared
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata:
  name: arrivals
  labels:
    strimzi.io/cluster: harbour
spec:
  partitions: 6
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata:
  name: departures
  labels:
    strimzi.io/cluster: my-cluster
spec:
  partitions: 6
  replicas: 3
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata:
  name: pilot
  labels:
    strimzi.io/cluster: harbour
spec:
  authentication:
    type: tls
