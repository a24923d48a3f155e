//! Gives the inputs of a sample different amounts, and a few keys that they share.
//!
//! Amounts repeat after four inputs and keys after three, so that twelve inputs have each combination.

use std::collections::BTreeSet;

use plan::input::Placeholders;

use super::leaves::replace_leaves;
use crate::ids::{is_time, is_uuid};
use crate::names::{has_any, is_id, words};

/// The words for the things that many inputs concern.
const KEYS: &str = "account customer user member product sku campaign device sensor meter tenant owner room channel merchant \
    shop store symbol item track player vehicle wallet";
/// The words in the names of numbers that are no amounts.
const NO_AMOUNTS: &str = "version v schema type kind status state code priority level year month day hour minute time date at ts \
    zip postcode postal phone pin cvv cvc card iban port page seq sequence position index lat latitude lon lng longitude";
/// The number of a sample's first values that may vary, which keeps a long list readable.
const MAX_LEAVES: usize = 40;
const MAX_KEY_BYTES: usize = 40;
/// An amount with more digits is rather a code.
const MAX_AMOUNT_DIGITS: usize = 9;

/// The values of a sample that differ between inputs, beside the unique ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Variation {
    KeysAndAmounts,
    /// The keys may name existing data, such as a product.
    Amounts,
    /// The amounts may have to agree with each other.
    Keys,
    None,
}

/// A template with its varied values.
pub struct Varied {
    pub template: String,
    /// The template of the first shared key.
    pub key: Option<String>,
}

impl Variation {
    /// In the order in which they are tried.
    pub const ALL: [Variation; 4] = [Variation::KeysAndAmounts, Variation::Amounts, Variation::Keys, Variation::None];

    /// The note for a sample whose inputs got less far with an earlier choice.
    pub fn describe_fallback(self) -> &'static str {
        match self {
            Variation::KeysAndAmounts | Variation::Amounts => {
                "the inputs got less far with other keys, so they keep the sample's. To vary one, write {cycle:A,B,C}"
            }
            Variation::Keys => {
                "the inputs got less far with other amounts, so they keep the sample's. To vary one, write {cycle:A,B,C,D}"
            }
            Variation::None => {
                "the inputs got less far with other keys or amounts, so they keep the sample's. To vary one, write {cycle:A,B,C}"
            }
        }
    }

    /// Replaces the values that have no placeholder yet, except those with the names in `kept`. A template with a cycle of the user's
    /// stays as it is.
    pub fn apply(self, template: &str, kept: &BTreeSet<String>) -> Varied {
        let mut key = None;
        let mut leaves = 0;
        let varied = replace_leaves(template, |name, text| {
            leaves += 1;
            if leaves > MAX_LEAVES {
                return None;
            }
            if template.contains(Placeholders::CYCLE) || kept.contains(name) || text.contains('{') || is_time(text) {
                return None;
            }
            if is_key(name) || is_id(name) {
                let has_keys = matches!(self, Variation::KeysAndAmounts | Variation::Keys);
                let keys = if has_keys && is_key(name) { other_keys(text) } else { None };
                key = key.take().or(keys.clone());
                return keys;
            }
            let has_amounts = matches!(self, Variation::KeysAndAmounts | Variation::Amounts);
            if has_amounts && !has_any(name, NO_AMOUNTS) { other_amounts(text) } else { None }
        });
        Varied { template: varied, key }
    }
}

/// Whether a field names something that many inputs concern, as `account` and `member_id` do, but not `user_agent`.
pub fn is_key(name: &str) -> bool {
    let words = words(name);
    let subject = if is_id(name) { words.iter().nth_back(1) } else { words.last() };
    subject.is_some_and(|word| has_any(word, KEYS))
}

fn cycle(values: &[String]) -> String {
    format!("{}{}}}", Placeholders::CYCLE, values.join(","))
}

/// Three keys of the same form. Each has a digit, since that makes Redis keys with them one table.
fn other_keys(text: &str) -> Option<String> {
    let is_plain = text.chars().all(|character| character.is_ascii_alphanumeric() || "-_".contains(character));
    if !is_plain || !(1..=MAX_KEY_BYTES).contains(&text.len()) || ["true", "false", "null"].contains(&text) {
        return None;
    }
    if is_uuid(text) {
        let (stem, last) = text.split_at(text.len() - 1);
        let first = u8::from_str_radix(last, 16).ok()?;
        return Some(cycle(&[0, 1, 2].map(|step| format!("{stem}{:x}", (first + step) % 16))));
    }
    let stem = text.trim_end_matches(|character: char| character.is_ascii_digit());
    let digits = &text[stem.len()..];
    if digits.is_empty() {
        return Some(cycle(&[1, 2, 3].map(|number| format!("{text}-{number}"))));
    }
    let first: u128 = digits.parse().ok()?;
    Some(cycle(&[0, 1, 2].map(|step| format!("{stem}{:01$}", first + step, digits.len()))))
}

/// Four amounts near the sample's, with its number of decimals. Large ones only get smaller, which keeps them below any limit.
fn other_amounts(text: &str) -> Option<String> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let digits = format!("{whole}{fraction}");
    let has_leading_zero = whole.len() > 1 && whole.starts_with('0');
    if has_leading_zero || digits.len() > MAX_AMOUNT_DIGITS || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let units: u64 = digits.parse().ok().filter(|units| *units > 0)?;
    let step = (units / 40).max(1);
    let amounts =
        if units < 8 { [units, units + 1, units, units + 2] } else { [0, 1, 3, 6].map(|steps| units - steps * step) };
    let scale = 10_u64.pow(fraction.len() as u32);
    let format = |amount: u64| match fraction.len() {
        0 => amount.to_string(),
        decimals => format!("{}.{:0decimals$}", amount / scale, amount % scale),
    };
    Some(cycle(&amounts.map(format)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn varied(variation: Variation, template: &str) -> String {
        variation.apply(template, &BTreeSet::new()).template
    }

    #[test]
    fn amounts_and_keys_get_a_cycle_and_all_other_bytes_stay() {
        let sample = "{ \"id\": \"o-{n}\",\n  \"member_id\": \"m-09\", \"total\": 37.50, \"qty\": 1, \"version\": 2, \"user_agent\": \"x\" }";
        let expected = "{ \"id\": \"o-{n}\",\n  \"member_id\": \"{cycle:m-09,m-10,m-11}\", \"total\": {cycle:37.50,36.57,34.71,31.92}, \
                        \"qty\": {cycle:1,2,1,3}, \"version\": 2, \"user_agent\": \"x\" }";
        assert_eq!(varied(Variation::KeysAndAmounts, sample), expected);
        assert_eq!(varied(Variation::None, sample), sample);
        assert_eq!(varied(Variation::KeysAndAmounts, expected), expected);
    }

    #[test]
    fn xml_and_forms_vary_like_json() {
        let xml = r#"<?xml version="1.0"?><sale product="tea"><p:cents> 80 </p:cents></sale>"#;
        let expected = r#"<?xml version="1.0"?><sale product="{cycle:tea-1,tea-2,tea-3}"><p:cents> {cycle:80,78,74,68} </p:cents></sale>"#;
        assert_eq!(varied(Variation::KeysAndAmounts, xml), expected);
        assert_eq!(varied(Variation::Amounts, "sku=a1&count=9&zip=10115"), "sku=a1&count={cycle:9,8,6,3}&zip=10115");
    }
}
