//! Holds the state that the readers of all sections share.

use std::collections::BTreeMap;
use std::fmt;

use plan::keys::{Section, TypedKey};
use plan::{Alias, Config, Plan};

use super::config::setting_span;
use super::dialect::{Dialects, Reading};
use crate::names::Names;
use crate::syntax::span::Span;
use crate::table::Table;
use crate::table::report::{Examples, Report};
use crate::table::values::Spanned;

/// The plan so far, and what the readers of later sections need to know of earlier ones.
pub(crate) struct Reader {
    pub(crate) report: Report,
    pub(crate) dialect: &'static dyn Reading,
    pub(crate) names: Names,
    pub(crate) plan: Plan,
    pub(crate) mentions: Mentions,
    /// The source of each setting that has been passed to the original: 0 for the file, or the number of a flag.
    pub(crate) original_sources: BTreeMap<String, usize>,
    /// The settings for the original that have been read, by topic, until the topics exist.
    pub(crate) original_topic_configs: BTreeMap<String, BTreeMap<String, String>>,
    pub(crate) crash_points: super::CrashPoints,
    /// The spans of `depends_on` and `health`, by program or server.
    pub(crate) start_keys: BTreeMap<String, [Span; 2]>,
    pub(crate) single_instances: Vec<String>,
}

/// The host names and placeholders of a file, which are checked once all endpoints are known.
#[derive(Default)]
pub(crate) struct Mentions {
    /// Each alias with its owner.
    pub(super) aliases: Vec<(AliasOwner, Spanned<Alias>)>,
    /// The placeholders that name an endpoint, such as `url:db`.
    pub(super) placeholders: Vec<Spanned<String>>,
}

/// The endpoint to which an alias leads.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum AliasOwner {
    Cluster,
    /// A program, a server or a stub.
    Named(String),
}

impl fmt::Display for AliasOwner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            AliasOwner::Cluster => f.write_str("the cluster"),
            AliasOwner::Named(name) => write!(f, "`{name}`"),
        }
    }
}

impl Reader {
    pub(super) fn new(dialects: Dialects, report: Report) -> Reader {
        Reader {
            report,
            dialect: dialects.reading,
            names: Names::new(dialects.help, dialects.reading),
            plan: Plan::blank(),
            mentions: Mentions::default(),
            original_sources: BTreeMap::new(),
            original_topic_configs: BTreeMap::new(),
            crash_points: super::CrashPoints::None,
            start_keys: BTreeMap::new(),
            single_instances: Vec::new(),
        }
    }

    /// Switches to the dialects of the scenario's system. No name may have been declared yet.
    pub(super) fn set_dialects(&mut self, dialects: Dialects) {
        let Dialects { help, reading } = dialects;
        let system = help.system();
        self.dialect = reading;
        self.names = Names::new(help, reading);
        self.report.system = system;
        self.report.help = help;
        self.report.examples =
            Examples { selector: reading.selector_example(), condition: reading.condition_example(system) };
    }

    /// Records the location of a part, for warnings.
    pub(crate) fn record_location(&mut self, path: impl Into<String>, span: Span) {
        if let Some(location) = self.report.location(span) {
            self.plan.origin.locations.insert(path.into(), location);
        }
    }

    /// Records the first of these spans that is in the file, or else the file's beginning.
    pub(crate) fn record_first_location(&mut self, path: String, spans: [Span; 2]) {
        self.record_location(path, spans.into_iter().find(|span| span.source == 0).unwrap_or(Span::new(0, 0..0)));
    }

    /// Records the locations of a table and of the settings under its `key`, below `path`.
    pub(crate) fn record_config_locations(
        &mut self,
        path: &str,
        table: &Table<'_>,
        key: &TypedKey<Config>,
        config: &Config,
    ) {
        self.record_location(path, table.span);
        self.record_setting_locations(path, table, key, config);
    }

    /// Records the locations of the settings under `key`, but not that of their owner.
    pub(crate) fn record_setting_locations(
        &mut self,
        path: &str,
        table: &Table<'_>,
        key: &TypedKey<Config>,
        config: &Config,
    ) {
        self.record_location(format!("{path}.config"), table.key_span(key));
        for (name, _) in config.given() {
            self.record_location(format!("{path}.config.{name}"), setting_span(table, key, name));
        }
    }
}
