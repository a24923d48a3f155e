//! Looks up the allowances and signatures of a system, and the releases to which they apply.

use std::fmt;

use crate::diagnostics::diagnostic::nearest;
use crate::{AllowanceRule, Plan, Problem, Releases, Signature, System};

impl Releases {
    /// Whether a broker of the plan behaves like one of these releases.
    pub fn include(self, plan: &Plan) -> bool {
        self == Releases::All || (plan.system().catalogue().has_releases)(plan, self)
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
    if is_known(entry) {
        return Ok(());
    }
    let mut stems = entry.rmatch_indices('/').map(|(index, _)| (&entry[..index], &entry[index + 1..]));
    let Some((stem, rest)) = stems.find(|(stem, _)| is_known(stem)) else { return Ok(()) };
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
