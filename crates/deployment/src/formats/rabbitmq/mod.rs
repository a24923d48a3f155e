//! Reads RabbitMQ's files.

use super::Format;

pub(super) const DEFINITIONS: Format =
    Format { name: "RabbitMQ definitions", recognises: |_| false, read: |_, _| Ok(()) };
pub(super) const CONFIGURATION: Format = Format { name: "rabbitmq.conf", recognises: |_| false, read: |_, _| Ok(()) };
