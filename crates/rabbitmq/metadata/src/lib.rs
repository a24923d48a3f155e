//! RabbitMQ's metadata without I/O: virtual hosts, exchanges, queues, bindings and policies, and the routing of messages.
