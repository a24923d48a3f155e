//! Replaces the placeholders in the templates of one record or request.

use std::fmt::Write;

use chrono::{DateTime, SecondsFormat, Utc};

use super::SetupResponse;
use crate::values::random::{hash_name, mix};

/// The values of the placeholders for one record or request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placeholders {
    client: String,
    n: u64,
    uuid: u128,
    epoch_millis: u64,
    key: Option<(u32, String)>,
    responses: Vec<SetupResponse>,
}

impl Placeholders {
    /// The names that every template may have in braces.
    pub const NAMES: [&'static str; 5] = ["n", "client", "uuid", "timestamp", "millis"];
    /// [`Placeholders::NAMES`], and the names that [`Placeholders::with_key`] adds.
    pub const NAMES_WITH_KEY: [&'static str; 7] = ["n", "k", "key", "client", "uuid", "timestamp", "millis"];
    /// The name that stands for `{`, so that `{brace}n}` gives the text `{n}`.
    pub const BRACE: &'static str = "brace";
    /// The beginning of `{cycle:a,b,c}`, which gives each item the next of these values.
    pub const CYCLE: &'static str = "{cycle:";

    /// The values of a placeholder such as `cycle:a,b,c`, which is given without its braces.
    pub fn cycle_of(name: &str) -> Option<Vec<&str>> {
        Some(name.strip_prefix(&Placeholders::CYCLE[1..])?.split(',').collect())
    }

    /// The number in a placeholder such as `uuid:2`, which is a further UUID of the same item. The name is given without its braces.
    pub fn uuid_number(name: &str) -> Option<u64> {
        name.strip_prefix("uuid:")?.parse().ok()
    }

    /// The values for item `n` (from 0) of the node `client`, which created it `epoch_millis` after 1970.
    pub fn new(seed: u64, client: &str, n: u64, epoch_millis: u64) -> Placeholders {
        let uuid = uuid_of(mix(mix(mix(seed ^ hash_name("uuid")) ^ hash_name(client)) ^ n));
        Placeholders { client: client.to_owned(), n, uuid, epoch_millis, key: None, responses: Vec::new() }
    }

    /// Adds `{k}` and `{key}`. The key is rendered from `template`.
    pub fn with_key(mut self, k: u32, template: &str) -> Placeholders {
        self.key = Some((k, String::new()));
        self.key = Some((k, self.fill(template)));
        self
    }

    /// Adds `{response:PATH}`.
    pub fn with_responses(self, responses: Vec<SetupResponse>) -> Placeholders {
        Placeholders { responses, ..self }
    }

    /// Replaces each placeholder in `template`. Braces around anything else stay as they are.
    pub fn fill(&self, template: &str) -> String {
        let mut parts = template.split('{');
        let mut out = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            match part.split_once('}') {
                Some((name, rest)) if self.write(name, &mut out) => out.push_str(rest),
                _ => out.extend(["{", part]),
            }
        }
        out
    }

    /// Appends the value of a placeholder. Returns false if there is none of this name.
    fn write(&self, name: &str, out: &mut String) -> bool {
        if let Some(values) = Placeholders::cycle_of(name) {
            out.push_str(values[(self.n % values.len() as u64) as usize]);
            return true;
        }
        if let Some(number) = Placeholders::uuid_number(name) {
            out.push_str(&format_uuid(uuid_of(mix((self.uuid >> 64) as u64 ^ mix(number)))));
            return true;
        }
        match (name, &self.key) {
            ("n", _) => write!(out, "{}", self.n),
            ("k", Some((k, _))) => write!(out, "{k}"),
            ("key", Some((_, key))) => out.write_str(key),
            ("client", _) => out.write_str(&self.client),
            ("uuid", _) => out.write_str(&format_uuid(self.uuid)),
            ("timestamp", _) => out.write_str(&iso_8601(self.epoch_millis)),
            (Placeholders::BRACE, _) => out.write_str("{"),
            ("millis", _) => write!(out, "{}", self.epoch_millis),
            _ => return SetupResponse::find(&self.responses, name).map(|value| out.push_str(&value)).is_some(),
        }
        .is_ok()
    }
}

fn uuid_of(high: u64) -> u128 {
    let random = u128::from(high) << 64 | u128::from(mix(high));
    // Version 4 and variant 10 (RFC 9562), which strict parsers check.
    random & !(0xf << 76 | 0x3 << 62) | (0x4 << 76 | 0x2 << 62)
}

fn format_uuid(uuid: u128) -> String {
    let hex = format!("{uuid:032x}");
    format!("{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
}

/// Formats a time in UTC, such as `2024-02-29T12:00:00.250Z`.
fn iso_8601(epoch_millis: u64) -> String {
    let time = i64::try_from(epoch_millis).ok().and_then(DateTime::from_timestamp_millis);
    time.unwrap_or(DateTime::<Utc>::MAX_UTC).to_rfc3339_opts(SecondsFormat::Millis, true)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn timestamps_follow_the_calendar_at_leap_days_and_year_ends() {
        assert_eq!(iso_8601(0), "1970-01-01T00:00:00.000Z");
        assert_eq!(iso_8601(1_709_208_000_250), "2024-02-29T12:00:00.250Z");
        assert_eq!(iso_8601(1_735_689_599_999), "2024-12-31T23:59:59.999Z");
        assert_eq!(iso_8601(4_107_542_400_000), "2100-03-01T00:00:00.000Z");
    }

    #[test]
    fn uuids_have_version_4_and_differ_by_seed_client_and_number() {
        let items = (0..4).flat_map(|seed| ["a-0", "a-1"].map(|client| (seed, client)));
        let items = items.flat_map(|(seed, client)| (0..50).map(move |n| Placeholders::new(seed, client, n, 0)));
        let templates = ["{uuid}", "{uuid:1}", "{uuid:2}"];
        let uuids: BTreeSet<String> = items.flat_map(|values| templates.map(|it| values.fill(it))).collect();
        assert_eq!(uuids.len(), 1200);
        assert!(uuids.iter().all(|uuid| uuid.len() == 36 && &uuid[13..15] == "-4" && "89ab".contains(&uuid[19..20])));
    }

    #[test]
    fn a_cycle_gives_each_item_the_next_value_and_then_begins_again() {
        let texts = [0, 1, 2, 3].map(|n| Placeholders::new(1, "a-0", n, 0).fill("a-{cycle:x,y,z}/{cycle:7}"));
        assert_eq!(texts, ["a-x/7", "a-y/7", "a-z/7", "a-x/7"]);
    }

    #[test]
    fn braces_without_a_placeholder_and_braces_in_a_key_are_kept() {
        let values = Placeholders::new(1, "a-0", 7, 5);
        assert_eq!(values.fill("{{n}}{k}{ü} {millis} {n"), "{7}{k}{ü} 5 {n");
        assert_eq!(values.fill("{brace}{brace}n}}"), "{{n}}");
        assert_eq!(values.with_key(2, "{x}{k}").fill("{key}/{client}"), "{x}2/a-0");
    }
}
