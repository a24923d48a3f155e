//! Combines the stored users and permissions with the users of a node's configuration, and checks logins and accesses.

use std::collections::{BTreeMap, BTreeSet};

use amqp::Restriction;
use amqp::v091::{Exception, ReplyCode};

use crate::user::MAX_NAME_BYTES;
use crate::{Access, Command, Metadata, Permission, User};

/// The users and permissions that commands have changed. A removal is kept as `None`, since it may concern a configured
/// user, of whom the store does not know.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct StoredAccounts {
    pub users: BTreeMap<String, Option<User>>,
    /// The names of all users that were ever deleted. A successor does not inherit a configured user's permissions.
    deleted: BTreeSet<String>,
    /// By virtual host, and then by user.
    pub permissions: BTreeMap<String, BTreeMap<String, Option<Permission>>>,
}

impl StoredAccounts {
    pub fn delete_user(&mut self, name: String) {
        self.permissions.values_mut().for_each(|of_vhost| drop(of_vhost.remove(&name)));
        self.permissions.retain(|_, of_vhost| !of_vhost.is_empty());
        self.deleted.insert(name.clone());
        self.users.insert(name, None);
    }

    pub fn replace_permission(&mut self, vhost: String, user: String, permission: Option<Permission>) {
        // A command may be ordered after the deletion of its user, whose successor must not inherit the permission.
        if self.users.get(&user) != Some(&None) {
            self.permissions.entry(vhost).or_default().insert(user, permission);
        }
    }

    /// The commands that rebuild these records.
    pub fn commands(&self) -> Vec<Command> {
        let mut commands: Vec<_> = self.deleted.iter().cloned().map(Command::DeleteUser).collect();
        commands.extend(self.users.values().flatten().cloned().map(Command::SetUser));
        for (vhost, of_vhost) in &self.permissions {
            for (user, permission) in of_vhost {
                let clear = || Command::ClearPermission { user: user.clone(), vhost: vhost.clone() };
                commands.push(permission.clone().map_or_else(clear, Command::SetPermission));
            }
        }
        commands
    }
}

/// All users of a node. A configured user has every permission in every virtual host, unless a command has changed that.
#[derive(Clone, Copy)]
pub struct Accounts<'a> {
    stored: &'a StoredAccounts,
    configured: &'a [User],
}

impl Metadata {
    /// Returns the stored users together with those of a node's configuration. A stored one takes precedence.
    pub fn accounts<'a>(&'a self, configured: &'a [User]) -> Accounts<'a> {
        Accounts { stored: &self.accounts, configured }
    }
}

impl<'a> Accounts<'a> {
    /// Returns the user with this name.
    pub fn user(self, name: &str) -> Option<&'a User> {
        self.stored.users.get(name).map_or_else(|| self.configured(name), Option::as_ref)
    }

    /// All users, ordered by name.
    pub fn users(self) -> Vec<&'a User> {
        let names: BTreeSet<_> = self.stored.users.keys().chain(self.configured.iter().map(|it| &it.name)).collect();
        names.into_iter().filter_map(|name| self.user(name)).collect()
    }

    /// Returns the user with this name, if the password is right.
    ///
    /// # Errors
    /// The line for the log. A client must not get it, since it shows whether the user exists.
    pub fn authenticate(self, mechanism: &str, name: &[u8], password: &[u8]) -> Result<&'a User, String> {
        let user = str::from_utf8(name).ok().and_then(|name| self.user(name));
        user.filter(|user| user.has_password(password)).ok_or_else(|| {
            let problem = if user.is_some() { "wrong password for user" } else { "there is no user" };
            let name = String::from_utf8_lossy(&name[..name.len().min(MAX_NAME_BYTES)]);
            format!(
                "{mechanism} login refused: {problem} '{name}'; declare users with `serve --user NAME:PASSWORD`, \
                 or with [[user]] in a scenario"
            )
        })
    }

    /// Returns a user's permission in a virtual host that exists.
    pub fn permission(self, user: &str, vhost: &str) -> Option<Permission> {
        let full = || Permission::full(user, vhost);
        self.may_open(user, vhost).then(|| self.stored_permission(user, vhost).cloned().flatten().unwrap_or_else(full))
    }

    /// Whether a user has a permission in a virtual host that exists.
    pub fn may_open(self, user: &str, vhost: &str) -> bool {
        let is_configured = || self.configured(user).is_some() && !self.stored.deleted.contains(user);
        self.user(user).is_some() && self.stored_permission(user, vhost).map_or_else(is_configured, Option::is_some)
    }

    /// Checks a user's access to a resource, whose `kind` is `queue` or `exchange`.
    ///
    /// # Errors
    /// RabbitMQ's error 403.
    pub fn check(self, user: &str, vhost: &str, access: Access, kind: &str, name: &str) -> Result<(), Exception> {
        let name = if name.is_empty() && kind == "exchange" { "amq.default" } else { name };
        let restriction = self.stored_permission(user, vhost).and_then(Option::as_ref);
        if self.may_open(user, vhost) && restriction.is_none_or(|it| it.allows(access, name)) {
            return Ok(());
        }
        let text = format!("{} access to {kind} '{name}' in vhost '{vhost}' refused for user '{user}'", access.name());
        Err(Exception::new(ReplyCode::AccessRefused, text).because_of(Restriction::Permission))
    }

    fn configured(self, name: &str) -> Option<&'a User> {
        self.configured.iter().find(|user| user.name == name)
    }

    fn stored_permission(self, user: &str, vhost: &str) -> Option<&'a Option<Permission>> {
        self.stored.permissions.get(vhost)?.get(user)
    }
}
