//! Reads the login of a RabbitMQ cluster from its settings.

use strings::percent_encode;

use crate::{Machines, Plan};

impl Machines {
    /// RabbitMQ's `default_user`, `default_pass` and `default_vhost`.
    pub fn amqp_login(&self) -> [String; 3] {
        ["default_user", "default_pass", "default_vhost"].map(|name| self.config.text(name).unwrap_or_default())
    }

    /// The names and passwords of the users that have every permission: these, and `default_user` if there are none or a
    /// setting configures it.
    pub fn amqp_users(&self, users: &[crate::User]) -> Vec<(String, String)> {
        let [name, password, _] = self.amqp_login();
        let has_default = users.is_empty() || self.config.gives("default_user") || self.config.gives("default_pass");
        let declared = users.iter().map(|user| (user.name.clone(), user.password.clone()));
        declared.chain(has_default.then_some((name, password))).collect()
    }
}

/// The URL of the broker at `address`. An empty path would name the empty virtual host.
pub(super) fn url(plan: &Plan, address: &str) -> Option<String> {
    let [user, password, virtual_host] = plan.machines().amqp_login();
    let first = plan.users.first();
    let (user, password) = first.map_or((user, password), |user| (user.name.clone(), user.password.clone()));
    let [user, password, virtual_host] = [user, password, virtual_host].map(percent_encode);
    let scheme = plan.scheme("amqp", "amqps");
    Some(format!("{scheme}://{user}:{password}@{address}/{virtual_host}"))
}
