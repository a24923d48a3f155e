//! The parts of a node's configuration that are no settings of `rabbitmq.conf`.

use std::sync::Arc;

use rabbitmq_definitions::Definitions;
use rabbitmq_management::Ports;
use rabbitmq_metadata::User;

use crate::config::Settings;

/// The options of [`run_broker`](crate::run_broker).
#[derive(Clone, Debug, Default)]
pub struct StartOptions {
    /// The users that replace `default_user`. They are not stored, and have every permission in every virtual host.
    pub users: Option<Vec<User>>,
    /// The definitions that the node imports at each start, before it accepts clients: `load_definitions`.
    pub definitions: Option<Arc<Definitions>>,
    /// A peer that needs no login and no permission, such as a readiness probe in the node's own process.
    pub trusted_peer: Option<&'static str>,
    /// The port of the management HTTP API. With `None` the API is not served.
    pub management_port: Option<u16>,
    /// The ports and the encryption that the API reports, if clients see others than the node listens on.
    pub advertised: Option<Ports>,
}

impl StartOptions {
    /// The users that a node with these settings has without storing them.
    pub(crate) fn configured_users(&self, settings: &Settings) -> Vec<User> {
        self.users.clone().unwrap_or_else(|| vec![User::administrator(&settings.default_user, &settings.default_pass)])
    }

    /// Replaces the default user by `users`. The default user stays if one of the `given` keys of `settings` configures it.
    pub fn replace_default_user(&mut self, mut users: Vec<User>, settings: &Settings, given: &[&str]) {
        if given.iter().any(|key| matches!(*key, "default_user" | "default_pass")) {
            users.push(User::administrator(&settings.default_user, &settings.default_pass));
        }
        self.users = Some(users);
    }
}
