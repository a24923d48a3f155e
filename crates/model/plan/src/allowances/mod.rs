//! Declares the entries that `expect.allow` takes, and the violations that each of them covers.
//!
//! An entry is the beginning of a signature, or the name of a cause. A cause is a state of the cluster whose effects
//! several oracles report. Crate `oracle` appends its name to the signatures of the violations within its scope.

mod declare;
mod effects;
pub(crate) mod signatures;

use std::fmt;

pub(crate) use self::declare::declare_allowances;
pub use self::effects::Effect;
use crate::diagnostic::nearest;
use crate::{Plan, Problem, Signature, System};

/// An anomaly that `expect.allow` may permit. Besides these, `allow` takes the slug of any oracle, and the beginning of a
/// violation's signature such as `lost-write/acked-one`.
#[derive(Debug)]
pub struct Allowance {
    /// The name in `expect.allow`.
    pub slug: &'static str,
    /// A description of the anomaly.
    pub meaning: &'static str,
}

/// An [`Allowance`] with its limits.
#[derive(Debug)]
#[non_exhaustive]
pub struct AllowanceRule {
    /// The name in `expect.allow`.
    pub slug: &'static str,
    /// A description of the anomaly.
    pub meaning: &'static str,
    /// The effects that a cause can have. Empty if `slug` is the beginning of the signatures that it covers.
    pub effects: &'static [Effect],
    /// The records, clients or replicas whose violations get the name.
    pub scope: &'static str,
    /// The time for which they get it.
    pub lasts: &'static str,
    /// The releases that have the anomaly. In any other, the entry permits nothing.
    pub releases: Releases,
}

impl AllowanceRule {
    /// The effects of this cause to which a signature belongs.
    pub fn effects_with(&self, signature: &str) -> impl Iterator<Item = Effect> {
        let has_signature =
            move |effect: &Effect| effect.signatures().iter().any(|it| Signature(signature).begins_with(it));
        self.effects.iter().copied().filter(has_signature)
    }

    /// The violations that the entry covers, as text.
    pub fn coverage(&self) -> String {
        match self.effects {
            [] if self.slug.contains('/') => "this signature".into(),
            [] => "this oracle".into(),
            effects => effects.iter().map(|effect| effect.name()).collect::<Vec<_>>().join(", "),
        }
    }
}

/// The releases of a system that have an anomaly. Versions are given by their major and minor number.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Releases {
    /// Every modelled release.
    All,
    /// Kafka with ZooKeeper.
    ZooKeeper,
    /// Kafka with ZooKeeper, before this version.
    ZooKeeperBefore(u32, u32),
    /// Kafka with controllers.
    Kraft,
    /// Kafka with controllers, from this version.
    KraftFrom(u32, u32),
    /// RabbitMQ 3.10.
    RabbitMq3,
    /// RabbitMQ 4.
    RabbitMq4,
}

impl Releases {
    /// Whether a broker of the plan behaves like one of these releases.
    pub fn include(self, plan: &Plan) -> bool {
        self == Releases::All || (plan.system.catalogue().has_releases)(plan, self)
    }
}

impl fmt::Display for Releases {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Releases::All {
            return f.write_str("all");
        }
        let description = System::ALL.iter().find_map(|system| (system.catalogue().describe_releases)(*self));
        f.write_str(&description.expect("some system has these releases"))
    }
}

impl System {
    /// The rule of each of the system's allowances.
    pub fn allowance_rules(self) -> &'static [AllowanceRule] {
        self.catalogue().allowance_rules
    }

    /// Every signature that the system's oracles can report, with and without the names of causes. The queue brokers
    /// share their oracles, and so their signatures.
    pub fn signatures(self) -> &'static [String] {
        self.catalogue().signatures
    }
}

/// Checks that an entry which begins with an oracle's name continues like one of its signatures.
pub fn check_suffix(system: System, entry: &str) -> Result<(), Problem> {
    let signatures = system.signatures();
    let is_known = |prefix: &str| signatures.iter().any(|signature| Signature(signature).begins_with(prefix));
    let mut stems = entry.rmatch_indices('/').map(|(index, _)| (&entry[..index], &entry[index + 1..]));
    let Some((stem, rest)) = stems.find(|(stem, _)| is_known(stem)).filter(|_| !is_known(entry)) else { return Ok(()) };
    let endings = signatures.iter().filter_map(|it| it.strip_prefix(stem)?.strip_prefix('/'));
    let mut parts: Vec<&str> = endings.clone().filter_map(|ending| ending.split('/').next()).collect();
    parts.sort_unstable();
    parts.dedup();
    let candidates: Vec<&str> = parts.iter().copied().chain(endings).collect();
    let help = match nearest(rest, &candidates) {
        _ if system.allowance_rules().iter().any(|rule| rule.slug == rest) => format!("did you mean `{rest}`?"),
        Some(meant) => format!("did you mean `{stem}/{meant}`?"),
        None if parts.is_empty() => format!("did you mean `{stem}`?"),
        None => format!("`{stem}/` continues with one of: {}", parts.join(", ")),
    };
    Err(Problem::with_help(format!("no violation has the signature `{entry}`"), help))
}

/// Whether an entry of `expect.allow` is the signature, or a prefix of it that ends at a `/`.
pub fn covers_signature(entry: &str, signature: &str) -> bool {
    Signature(signature).begins_with(entry)
}
