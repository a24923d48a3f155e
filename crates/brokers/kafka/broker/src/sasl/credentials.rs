//! The state that all logins at one broker share: the users, their SCRAM keys and the source of nonces.

use std::cell::RefCell;

use host::Entropy;
use sorted::Map;
use trace::Name;

use super::mechanism::{Hash, LoginError, Mechanism};
pub use super::scram::ITERATIONS;
use super::scram::{ClientFirst, Exchange, Keys};
use super::users::Users;
use crate::config::Settings;

/// The length of Kafka's nonces and salts, which have 130 bits in base 36.
const RANDOM_TEXT_LENGTH: usize = 26;

/// A broker's credentials. They are in memory only, so each process has salts of its own.
pub struct Credentials {
    pub(crate) users: Users,
    /// The entries of `sasl.enabled.mechanisms` that are served.
    pub(super) mechanisms: Vec<Mechanism>,
    pub(super) allows_repeated_nonce: bool,
    /// Derived at the first login, since that takes milliseconds.
    keys: RefCell<Map<(Name, Hash), Keys>>,
    entropy: RefCell<Entropy>,
}

impl Credentials {
    /// `entropy` gives the salts and nonces.
    pub fn new(users: Users, settings: &Settings, entropy: Entropy) -> Credentials {
        Credentials {
            users,
            mechanisms: settings.sasl_enabled_mechanisms.iter().filter_map(|it| Mechanism::from_name(it)).collect(),
            allows_repeated_nonce: !settings.compares_whole_scram_nonce(),
            keys: RefCell::default(),
            entropy: RefCell::new(entropy),
        }
    }

    /// Begins an exchange with the `client-first-message`.
    pub(super) fn begin_scram(&self, hash: Hash, token: &[u8]) -> Result<Exchange, LoginError> {
        let first = ClientFirst::parse(token)?;
        let (user, password) = self.users.find(first.name.as_bytes()).ok_or(LoginError::UnknownUser)?;
        if !first.authorization_id.is_empty() && first.authorization_id != first.name {
            return Err(LoginError::OtherAuthorizationId);
        }
        let derive = || Keys::derive(hash, password, self.draw_text().as_bytes());
        let keys = self.keys.borrow_mut().entry((user, hash)).or_insert_with(derive).clone();
        Ok(Exchange::new(&first, user, keys, &self.draw_text()))
    }

    fn draw_text(&self) -> String {
        let mut entropy = self.entropy.borrow_mut();
        (0..RANDOM_TEXT_LENGTH).filter_map(|_| char::from_digit(entropy.below(36) as u32, 36)).collect()
    }
}
