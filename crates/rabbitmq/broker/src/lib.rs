//! A RabbitMQ node that runs on a `Host`.
