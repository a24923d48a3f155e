//! Selects the items that pass a flow's `where` or `where_output`.

use plan::matching::{Filter, Literal};
use regex_lite::Regex;

use super::field::{NoId, Text, compile, texts};
use super::json::without_trailing_zeros;
use crate::item::Item;

/// Filters with their compiled patterns.
pub struct Selection<'a>(Vec<(&'a Filter, Option<Regex>)>);

impl<'a> Selection<'a> {
    pub fn new(filters: &'a [Filter]) -> Selection<'a> {
        Selection(filters.iter().map(|filter| (filter, filter.pattern.as_deref().map(compile))).collect())
    }

    /// Whether the input passes all filters. An absent field passes only `not`, and a response that was lost passes any test.
    ///
    /// # Errors
    /// If a filter needs JSON that the input lacks, and no other filter excludes the input.
    pub fn selects(&self, input: &Item) -> Result<bool, NoId> {
        let mut result = Ok(true);
        for (filter, pattern) in &self.0 {
            let found: Vec<Text> = match texts(input, &filter.field) {
                Ok(texts) => texts.into_iter().flatten().collect(),
                Err(NoId::NotJson) => {
                    result = Err(NoId::NotJson);
                    continue;
                }
                Err(NoId::NoResponse) => continue,
                Err(_) => Vec::new(),
            };
            if !passes(filter, pattern.as_ref(), &found) {
                return Ok(false);
            }
        }
        result
    }
}

/// One of the texts must pass the tests, and none may be excluded.
fn passes(filter: &Filter, pattern: Option<&Regex>, texts: &[Text]) -> bool {
    if texts.iter().any(|text| is_among(text, &filter.not, filter)) {
        return false;
    }
    let needs_value = !filter.one_of.is_empty() || pattern.is_some() || filter.min.is_some() || filter.max.is_some();
    !needs_value || texts.iter().any(|text| is_permitted(text, filter, pattern))
}

fn is_permitted(content: &Text, filter: &Filter, pattern: Option<&Regex>) -> bool {
    let text = String::from_utf8_lossy(&content.bytes);
    let number = text.parse::<f64>().ok();
    (filter.one_of.is_empty() || is_among(content, &filter.one_of, filter))
        && pattern.is_none_or(|pattern| pattern.is_match(&text))
        && filter.min.is_none_or(|min| number.is_some_and(|number| number >= min))
        && filter.max.is_none_or(|max| number.is_some_and(|number| number <= max))
}

fn is_among(text: &Text, values: &[String], filter: &Filter) -> bool {
    values.iter().any(|value| equals(text, &filter.literal(value)))
}

fn equals(text: &Text, literal: &Literal) -> bool {
    if text.is_number || literal.is_number {
        without_trailing_zeros(text.bytes.clone()) == without_trailing_zeros(literal.text.clone().into())
    } else {
        text.bytes == literal.text
    }
}
