//! Client configuration, and the traits that create clients from it.

use std::collections::BTreeMap;
#[allow(clippy::disallowed_types, reason = "part of rdkafka's interface; its iteration order has no effect")]
use std::collections::HashMap;
use std::fmt;

use super::client::ClientContext;
use super::error::KafkaResult;
use super::settings::Settings;

/// A syslog severity level.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum RDKafkaLogLevel {
    /// The system is unusable.
    Emerg = 0,
    /// Immediate action is needed.
    Alert = 1,
    /// Critical conditions.
    Critical = 2,
    /// Error conditions.
    Error = 3,
    /// Warning conditions.
    Warning = 4,
    /// Normal but significant conditions.
    Notice = 5,
    /// Informational messages.
    Info = 6,
    /// Debugging messages.
    Debug = 7,
}

/// A client's settings, under librdkafka's names. A setting that is not modelled gives a warning, and makes the run
/// incomplete if it is a timeout or concerns commits.
#[derive(Clone)]
#[allow(clippy::disallowed_types, reason = "rdkafka's interface")]
pub struct ClientConfig {
    settings: HashMap<String, String>,
    /// The least severe level that is logged.
    pub log_level: RDKafkaLogLevel,
}

/// Leaves out passwords and secrets.
impl fmt::Debug for ClientConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut settings = self.sorted_settings();
        settings.retain(|name, _| !name.ends_with(".password") && !name.ends_with(".secret"));
        f.debug_struct("ClientConfig").field("log_level", &self.log_level).field("conf_map", &settings).finish()
    }
}

impl Default for ClientConfig {
    fn default() -> ClientConfig {
        ClientConfig::new()
    }
}

impl ClientConfig {
    /// Creates an empty configuration.
    pub fn new() -> ClientConfig {
        ClientConfig { settings: Default::default(), log_level: RDKafkaLogLevel::Info }
    }

    /// Returns all settings that were set explicitly.
    #[allow(clippy::disallowed_types, reason = "rdkafka's interface")]
    pub fn config_map(&self) -> &HashMap<String, String> {
        &self.settings
    }

    /// Returns the value of a setting that was set explicitly. Defaults are not returned.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.settings.get(key).map(String::as_str)
    }

    /// Sets a setting. Names and values are checked when a client is created.
    pub fn set<K: Into<String>, V: Into<String>>(&mut self, key: K, value: V) -> &mut ClientConfig {
        self.settings.insert(key.into(), value.into());
        self
    }

    /// Removes a setting, so that its default applies.
    pub fn remove(&mut self, key: &str) -> &mut ClientConfig {
        self.settings.remove(key);
        self
    }

    /// Sets the least severe level that is logged.
    pub fn set_log_level(&mut self, log_level: RDKafkaLogLevel) -> &mut ClientConfig {
        self.log_level = log_level;
        self
    }

    /// Checks the name and the value of each setting.
    ///
    /// # Errors
    /// If a setting is unknown or has an invalid value.
    pub fn create_native_config(&self) -> KafkaResult<NativeClientConfig> {
        Settings::new(&self.sorted_settings()).map(NativeClientConfig)
    }

    /// Creates a producer, consumer or admin client with these settings.
    ///
    /// # Errors
    /// If a setting is unknown or has an invalid value.
    pub fn create<T: FromClientConfig>(&self) -> KafkaResult<T> {
        T::from_config(self)
    }

    /// Creates a client with these settings and a context for its callbacks.
    ///
    /// # Errors
    /// If a setting is unknown or has an invalid value.
    pub fn create_with_context<C: ClientContext, T: FromClientConfigAndContext<C>>(
        &self,
        context: C,
    ) -> KafkaResult<T> {
        T::from_config_and_context(self, context)
    }

    pub(super) fn sorted_settings(&self) -> BTreeMap<String, String> {
        self.settings.clone().into_iter().collect()
    }
}

impl FromIterator<(String, String)> for ClientConfig {
    fn from_iter<I: IntoIterator<Item = (String, String)>>(settings: I) -> ClientConfig {
        let mut config = ClientConfig::new();
        config.extend(settings);
        config
    }
}

impl Extend<(String, String)> for ClientConfig {
    fn extend<I: IntoIterator<Item = (String, String)>>(&mut self, settings: I) {
        self.settings.extend(settings);
    }
}

/// Checked settings, together with librdkafka's defaults.
pub struct NativeClientConfig(Settings);

impl NativeClientConfig {
    /// Returns the value of a setting, or its default.
    ///
    /// # Errors
    /// If the setting is unknown.
    pub fn get(&self, key: &str) -> KafkaResult<String> {
        self.0.lookup(key).map(str::to_owned)
    }
}

/// A client that can be created from a [`ClientConfig`] alone.
pub trait FromClientConfig: Sized {
    /// Creates the client with the default context.
    ///
    /// # Errors
    /// If a setting is unknown or has an invalid value.
    fn from_config(config: &ClientConfig) -> KafkaResult<Self>;
}

/// A client that can be created from a [`ClientConfig`] and a context.
pub trait FromClientConfigAndContext<C: ClientContext>: Sized {
    /// Creates the client with the given context.
    ///
    /// # Errors
    /// If a setting is unknown or has an invalid value.
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<Self>;
}
