//! Declares the entries that `expect.allow` takes, and the violations that each of them covers.
//!
//! An entry is the beginning of a signature, or the name of a cause. A cause is a state of the cluster whose effects
//! several oracles report. The judge appends its name to the signatures of the violations within its scope.

mod declare;
mod effects;
pub(crate) mod signatures;

use crate::Signature;

pub(crate) use self::declare::declare_allowances;
pub use self::effects::Effect;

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

/// Whether an entry of `expect.allow` is the signature, or a prefix of it that ends at a `/`.
pub fn covers_signature(entry: &str, signature: &str) -> bool {
    Signature(signature).begins_with(entry)
}
