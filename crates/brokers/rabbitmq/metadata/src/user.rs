//! Defines users with their salted passwords, and their permissions in a virtual host.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use ring::digest;
use serde_json::{Value, json};

use crate::Pattern;

/// The length of the salt with which a password hash begins, in bytes.
const SALT_LENGTH: usize = 4;
/// The longest name of a user.
pub(crate) const MAX_NAME_BYTES: usize = 255;

/// The hash function of a password.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HashingAlgorithm {
    /// SHA-256, RabbitMQ's default.
    Sha256,
    /// SHA-512.
    Sha512,
}

impl HashingAlgorithm {
    /// The value of `hashing_algorithm`.
    pub fn name(self) -> &'static str {
        match self {
            HashingAlgorithm::Sha256 => "rabbit_password_hashing_sha256",
            HashingAlgorithm::Sha512 => "rabbit_password_hashing_sha512",
        }
    }

    /// Returns the algorithm with this name.
    ///
    /// # Errors
    /// For any other name, such as that of MD5.
    pub fn parse(name: &str) -> Result<HashingAlgorithm, String> {
        let all = [HashingAlgorithm::Sha256, HashingAlgorithm::Sha512];
        let found = all.into_iter().find(|it| it.name() == name);
        found.ok_or_else(|| {
            format!("unsupported hashing_algorithm `{name}`; use {} or {}", all[0].name(), all[1].name())
        })
    }

    /// The salt, followed by the digest of the salt and the password.
    fn hash(self, salt: &[u8], password: &[u8]) -> Vec<u8> {
        let algorithm = if self == HashingAlgorithm::Sha256 { &digest::SHA256 } else { &digest::SHA512 };
        [salt, digest::digest(algorithm, &[salt, password].concat()).as_ref()].concat()
    }
}

/// An account. `Debug` leaves out the password's hash.
#[derive(Clone, PartialEq, Eq)]
pub struct User {
    /// The name with which a client logs in.
    pub name: String,
    /// The roles in the management API, such as `administrator`.
    pub tags: Vec<String>,
    /// The function that made the password's hash.
    pub algorithm: HashingAlgorithm,
    /// Empty if the user cannot log in.
    pub(crate) hash: Vec<u8>,
}

impl User {
    /// Creates a user. With an empty password, the user cannot log in.
    pub fn with_password(name: &str, password: &str, tags: Vec<String>) -> User {
        // The salt follows from the name, so that all nodes and all imports of a file arrive at the same record.
        let (algorithm, salt) = (HashingAlgorithm::Sha256, digest::digest(&digest::SHA256, name.as_bytes()));
        let hash = (!password.is_empty()).then(|| algorithm.hash(&salt.as_ref()[..SALT_LENGTH], password.as_bytes()));
        User { name: name.to_owned(), tags, algorithm, hash: hash.unwrap_or_default() }
    }

    /// Creates a user with the tag `administrator`.
    pub fn administrator(name: &str, password: &str) -> User {
        User::with_password(name, password, vec!["administrator".into()])
    }

    /// Reads an entry of `users` in definitions, or the body of `PUT /api/users/NAME`.
    ///
    /// # Errors
    /// The reason, which contains neither the password nor its hash.
    pub fn from_json(name: &str, entry: &Value) -> Result<User, String> {
        if !(1..=MAX_NAME_BYTES).contains(&name.len()) {
            return Err("a user's name must have 1 to 255 bytes".into());
        }
        let text = |key: &str| match &entry[key] {
            Value::Null => Ok(None),
            value => value.as_str().map(Some).ok_or_else(|| format!("`{key}` must be a string")),
        };
        let tags: Option<Vec<&str>> = match &entry["tags"] {
            Value::Null => return Err("tags_not_present".into()),
            Value::Array(tags) => tags.iter().map(Value::as_str).collect(),
            tags => tags.as_str().map(|tags| tags.split(',').collect()),
        };
        let tags = tags.ok_or("`tags` must be a string or a list of strings")?.into_iter().map(str::trim);
        let tags = tags.filter(|tag| !tag.is_empty()).map(str::to_owned).collect();
        match (text("password")?, text("password_hash")?) {
            (Some(_), Some(_)) => Err("both_password_and_password_hash_are_provided".into()),
            (password, None) => Ok(User::with_password(name, password.unwrap_or_default(), tags)),
            (None, Some(hash)) => {
                let algorithm =
                    text("hashing_algorithm")?.map_or(Ok(HashingAlgorithm::Sha256), HashingAlgorithm::parse)?;
                let hash = BASE64.decode(hash).map_err(|_| "`password_hash` is not in Base64")?;
                Ok(User { name: name.to_owned(), tags, algorithm, hash })
            }
        }
    }

    /// The user as an entry of `users` in definitions.
    pub fn to_json(&self) -> Value {
        json!({
            "name": self.name,
            "password_hash": BASE64.encode(&self.hash),
            "hashing_algorithm": self.algorithm.name(),
            "tags": self.tags,
            "limits": {},
        })
    }

    /// Whether the user has one of these tags.
    pub fn has_any_tag(&self, tags: &[&str]) -> bool {
        self.tags.iter().any(|tag| tags.contains(&tag.as_str()))
    }

    /// Checks a password, in a time that does not depend on the position of the first difference.
    pub(crate) fn has_password(&self, password: &[u8]) -> bool {
        let Some(salt) = self.hash.get(..SALT_LENGTH).filter(|_| !password.is_empty()) else { return false };
        let hash = self.algorithm.hash(salt, password);
        hash.len() == self.hash.len() && hash.iter().zip(&self.hash).fold(0, |bits, (a, b)| bits | (a ^ b)) == 0
    }
}

impl fmt::Debug for User {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("User").field("name", &self.name).field("tags", &self.tags).finish_non_exhaustive()
    }
}

/// A kind of access to a queue or an exchange.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Access {
    /// Declaring and deleting.
    Configure,
    /// Publishing to an exchange, and being the destination of a binding.
    Write,
    /// Consuming from and purging a queue, and being the source of a binding.
    Read,
}

impl Access {
    const ALL: [Access; 3] = [Access::Configure, Access::Write, Access::Read];

    /// The name in definitions and in errors.
    pub fn name(self) -> &'static str {
        ["configure", "write", "read"][self as usize]
    }
}

/// The queues and exchanges that a user may access in one virtual host.
#[derive(Clone, PartialEq, Debug)]
pub struct Permission {
    /// The user's name.
    pub user: String,
    /// The virtual host.
    pub vhost: String,
    /// The pattern for each [`Access`].
    pub(crate) patterns: Vec<Pattern>,
}

impl Permission {
    /// Creates a permission from the regular expressions for configure, write and read. An empty one matches no name.
    ///
    /// # Errors
    /// If an expression is invalid or not supported.
    pub fn new(user: &str, vhost: &str, patterns: [&str; 3]) -> Result<Permission, String> {
        let patterns = patterns.into_iter().map(Pattern::parse).collect::<Result<_, _>>();
        Ok(Permission { user: user.into(), vhost: vhost.into(), patterns: patterns.map_err(|it| it.to_string())? })
    }

    /// Creates the permission for all queues and exchanges.
    pub fn full(user: &str, vhost: &str) -> Permission {
        Permission::new(user, vhost, [".*"; 3]).expect("the pattern is valid")
    }

    /// Reads an entry of `permissions` in definitions, or the body of `PUT /api/permissions/VHOST/USER`.
    ///
    /// # Errors
    /// If a pattern is missing or invalid.
    pub fn from_json(user: &str, vhost: &str, entry: &Value) -> Result<Permission, String> {
        let [configure, write, read] =
            Access::ALL.map(|it| entry[it.name()].as_str().ok_or_else(|| format!("`{}` must be a string", it.name())));
        Permission::new(user, vhost, [configure?, write?, read?])
    }

    /// The permission as an entry of `permissions` in definitions.
    pub fn to_json(&self) -> Value {
        let mut entry = json!({"user": self.user, "vhost": self.vhost});
        Access::ALL.into_iter().for_each(|it| entry[it.name()] = self.patterns[it as usize].as_str().into());
        entry
    }

    pub(crate) fn allows(&self, access: Access, name: &str) -> bool {
        let pattern = &self.patterns[access as usize];
        if pattern.as_str().is_empty() { name.is_empty() } else { pattern.matches(name) }
    }
}
