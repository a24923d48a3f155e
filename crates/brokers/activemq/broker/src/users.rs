//! The users of `simpleAuthenticationPlugin`, without anonymous access.

use std::collections::BTreeMap;
use std::fmt;

use crate::destinations::Refusal;

/// The passwords by user name. `Debug` shows only the names.
#[derive(Clone, Default)]
pub struct Users(BTreeMap<String, String>);

impl Users {
    pub fn add(&mut self, name: &str, password: &str) {
        self.0.insert(name.into(), password.into());
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Admits everyone if there are no users.
    pub fn check(&self, user: Option<&str>, password: Option<&str>) -> Result<(), Refusal> {
        let expected = user.and_then(|name| self.0.get(name));
        let is_right = expected.zip(password).is_some_and(|(expected, given)| equal_in_constant_time(expected, given));
        if self.0.is_empty() || is_right { Ok(()) } else { Err(Refusal::wrong_credentials(user)) }
    }
}

fn equal_in_constant_time(one: &str, other: &str) -> bool {
    one.bytes().zip(other.bytes()).fold(one.len() ^ other.len(), |sum, (a, b)| sum | usize::from(a ^ b)) == 0
}

impl fmt::Debug for Users {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}
