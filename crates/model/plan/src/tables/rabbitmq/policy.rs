//! The table `[[policy]]`. Crate `rabbitmq-definitions` has its struct.

use crate::keys::{Custom, declare_keys};

declare_keys! {
    /// The keys of the table.
    pub mod keys {
        /// The policy's name. It replaces a policy of that name in `definitions`.
        NAME("name", example = r#""limits""#): String;
        /// The virtual host; default: `default_vhost`.
        VHOST("vhost", example = r#""/""#): String;
        /// A regular expression that matches a part of the name.
        PATTERN("pattern", example = r#""^mail""#): String;
        /// "all", the default, "exchanges" or "queues"; in version 4.2 also "classic_queues" or "quorum_queues".
        APPLY_TO("apply_to", example = r#""quorum_queues""#): String;
        /// Of the policies that match, only the one with the highest priority applies; default: 0.
        PRIORITY("priority", example = "5"): i32;
        /// Whether this is an operator policy, which applies in addition and caps the limits; default: false.
        OPERATOR("operator", example = "true"): bool = false;
        /// The settings, with RabbitMQ's names.
        DEFINITION("definition", example = r#"{ max-length = 1000, message-ttl = "30s" }"#): Custom;
    }
}
