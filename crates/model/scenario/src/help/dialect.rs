//! Declares the help and the templates of a kind of broker.

use plan::{FaultType, Scope, System};

use super::templates::{SearchVariant, TemplateParts};
use crate::QueueArgument;
use crate::syntax::document::Entry;

/// The texts of one kind of broker for error messages, `odradek explain` and `odradek new`.
pub(crate) trait Help {
    /// The kind of broker that the texts are for.
    fn system(&self) -> System;

    /// The names of all settings of the original, in the format of [`super::original`].
    fn original_settings(&self) -> &'static str;

    /// A setting with its value, which error messages give as an example.
    fn setting_example(&self) -> &'static str;

    /// A mark, and a condition with operators, which `odradek explain conditions` gives as examples.
    fn condition_examples(&self) -> [&'static str; 2];

    /// Help for a setting that `scope` has under another name.
    fn renamed_setting_help(&self, _scope: Scope, _name: &str) -> Option<String> {
        None
    }

    /// Help for a name that only the system `owner` has.
    fn foreign_name_help(&self, owner: System, name: &str) -> String {
        advise_system(owner, name)
    }

    /// Help for an unknown key of `table`. `owner` is another system that has the key.
    fn foreign_key_help(&self, owner: Option<System>, _table: &str, entry: &Entry) -> Option<String> {
        owner.map(|owner| self.foreign_name_help(owner, &entry.key))
    }

    /// Help for a name from the real broker's configuration, for which a scenario has another one.
    fn own_name_help(&self, _name: &str) -> Option<String> {
        None
    }

    /// The arguments with which a queue can be declared.
    fn queue_arguments(&self) -> &'static [QueueArgument] {
        &[]
    }

    /// The arguments of a queue that the original has, and that are not simulated.
    fn unsimulated_queue_arguments(&self) -> &'static [&'static str] {
        &[]
    }

    /// The effect of a fault, if its general description does not apply.
    fn describe_fault(&self, _fault_type: FaultType) -> Option<String> {
        None
    }

    /// The fatal errors that no earlier system has, with their meanings.
    fn exits(&self) -> &'static [(&'static str, &'static str)] {
        &[]
    }

    /// An example scenario with this name.
    fn template(&self, name: &str) -> String;

    /// The values of the built-in variant `search`.
    fn search_variant(&self) -> SearchVariant;

    /// The broker's parts of the scenario for a user's program.
    fn program_template(&self) -> &'static TemplateParts;
}

/// Help for a name that only `owner` has.
pub(crate) fn advise(owner: System, name: &str, advice: &str) -> String {
    format!("`{name}` is for {}: {advice}", owner.title())
}

/// Help for a name that only `owner` has, and that has no equivalent.
pub(crate) fn advise_system(owner: System, name: &str) -> String {
    advise(owner, name, &format!("write system = \"{owner}\" in [cluster]"))
}
