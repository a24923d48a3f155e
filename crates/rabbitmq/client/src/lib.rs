//! An AMQP 0-9-1 client that runs on a `Host`.
