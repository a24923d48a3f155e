//! Describes the use of the machines' network cards and disks.

use trace::{Resource, Usage};

/// The key of a scenario that limits the resource.
pub fn limiting_key(resource: Resource) -> &'static str {
    match resource {
        Resource::DiskSpace => "disk.size",
        Resource::DiskBandwidth => "disk.bandwidth",
        _ => "network.card",
    }
}

/// The state of an exhausted resource, as the rest of a sentence that begins with the node.
pub(crate) fn describe_exhaustion(resource: Resource) -> &'static str {
    match resource {
        Resource::NetworkOut => "sends at the limit of its network card",
        Resource::NetworkIn => "receives at the limit of its network card",
        Resource::DiskSpace => "has a full disk",
        _ => "uses all of its disk's bandwidth",
    }
}

/// The largest user with its share, such as `84% goes to reader`.
pub(crate) fn describe_user(usage: &Usage) -> Option<String> {
    let (user, amount) = usage.largest_user?;
    let share = Usage::new(usage.resource, amount, usage.used).percent();
    Some(match usage.resource {
        Resource::NetworkOut => format!("{share}% goes to {user}"),
        Resource::NetworkIn => format!("{share}% comes from {user}"),
        _ => format!("{user} takes {}", describe_amount(usage.resource, amount)),
    })
}

/// A number of bytes, or for a rate of bytes a second, such as `9.8 MB` or `10 Mbit/s`.
pub fn describe_amount(resource: Resource, bytes: u64) -> String {
    let (mut amount, unit) = match resource {
        Resource::DiskSpace => (bytes as f64, "B"),
        _ => (bytes as f64 * 8.0, "bit/s"),
    };
    let mut prefix = "";
    for larger in ["k", "M", "G"] {
        if amount >= 999.5 {
            (amount, prefix) = (amount / 1000.0, larger);
        }
    }
    let number = if amount < 99.95 { format!("{amount:.1}") } else { format!("{amount:.0}") };
    format!("{} {prefix}{unit}", number.trim_end_matches(".0"))
}

/// A measurement, as the rest of a sentence that begins with the node.
pub fn describe(usage: &Usage) -> String {
    let verb = match usage.resource {
        Resource::NetworkOut => "sends",
        Resource::NetworkIn => "receives",
        Resource::DiskSpace => "stores",
        _ => "moves through its disk",
    };
    let used = describe_amount(usage.resource, usage.used);
    let user = describe_user(usage).map(|user| format!("; {user}")).unwrap_or_default();
    format!("{verb} {used}, which is {}% of {}{user}", usage.percent(), limiting_key(usage.resource))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn space_is_written_in_bytes_and_rates_in_bits() {
        let sizes = [0, 999, 9_840_000, 250_000_000].map(|bytes| describe_amount(Resource::DiskSpace, bytes));
        assert_eq!(sizes, ["0 B", "999 B", "9.8 MB", "250 MB"]);
        assert_eq!(describe_amount(Resource::NetworkOut, 1_250_000), "10 Mbit/s");
    }
}
