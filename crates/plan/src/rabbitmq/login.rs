//! Reads the login of a RabbitMQ cluster from its settings.

use crate::server::percent_encode;
use crate::{Cluster, Plan};

impl Cluster {
    /// RabbitMQ's `default_user`, `default_pass` and `default_vhost`.
    #[doc(hidden)]
    pub fn amqp_login(&self) -> [String; 3] {
        ["default_user", "default_pass", "default_vhost"].map(|name| self.config.text(name).unwrap_or_default())
    }
}

/// The URL of the broker at `address`. An empty path would name the empty virtual host.
pub(super) fn url(plan: &Plan, address: &str) -> Option<String> {
    let [user, password, virtual_host] = plan.cluster.amqp_login().map(|text| percent_encode(&text));
    Some(format!("amqp://{user}:{password}@{address}/{virtual_host}"))
}
