//! Models the users and the encryption with which programs connect to the brokers.

use std::fmt;

use crate::keys::declare_keys;

/// The value of `{ca}`: the certificate of the simulation's authority in PEM, as a program sees it.
pub const CA_PATH: &str = "/odradek-work/.tmp/odradek-ca.pem";
/// The value of `{truststore}`: the same certificate in a Java key store.
pub const TRUSTSTORE_PATH: &str = "/odradek-work/.tmp/odradek-truststore.jks";

impl User {
    /// Creates a user.
    ///
    /// # Errors
    /// If the name or the password cannot be sent in every protocol. The message does not contain the password.
    pub fn new(name: String, password: String) -> Result<User, String> {
        for (label, value) in [("name", &name), ("password", &password)] {
            if !(1..=255).contains(&value.len()) || value.contains(char::is_control) {
                return Err(format!("a user's {label} must have 1 to 255 bytes, and no control character"));
            }
        }
        Ok(User { name, password })
    }
}

impl fmt::Debug for User {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("User").field("name", &self.name).finish_non_exhaustive()
    }
}

declare_keys! {
    /// An account on the brokers. `Debug` leaves out the password.
    #[derive(Clone, PartialEq, Eq)]
    pub struct User {}

    /// The keys of `[[user]]`.
    pub mod user {
        /// The name with which a program logs in.
        NAME("name", example = r#""billing""#): String, required => name;
        /// The password, which `{password:NAME}` passes to a program. It is a secret, so no file of a run has it.
        PASSWORD("password", example = r#""not-a-real-one""#): String, required => password;
    }
}
