//! RabbitMQ's queues without I/O: arguments, the state machines of classic and quorum queues, and dead letters.
