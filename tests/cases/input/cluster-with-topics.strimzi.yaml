apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata:
  name: harbour
spec:
  kafka:
    replicas: 3
    config:
      default.replication.factor: 3
    storage: { type: persistent-claim, size: 10Gi }
  entityOperator:
    topicOperator: {}
  zookeeper:
    replicas: 3
    storage: { type: persistent-claim, size: 1Gi }
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata:
  name: orders
  labels: { strimzi.io/cluster: harbour }
spec:
  partitions: 4
  replicas: 2
  config:
    retention.ms: 60000
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata:
  name: audit
  labels: { strimzi.io/cluster: harbour }
spec: {}
