//! Raft as RabbitMQ's Ra uses it, without I/O: elections, replication, the write-ahead log's format and the failure detector.
