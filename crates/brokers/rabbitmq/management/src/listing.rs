//! Applies the query parameters that sort, filter and paginate a list, and select its columns.

use std::cmp::Ordering;

use rabbitmq_definitions::Pattern;
use serde_json::{Value, json};

use crate::Response;
use crate::call::Call;

const DEFAULT_PAGE_SIZE: usize = 100;
const MAX_PAGE_SIZE: usize = 500;

pub fn arrange(call: &Call, mut items: Vec<Value>) -> Result<Value, Response> {
    if let Some(path) = call.parameter("sort") {
        let key = |item| path.split('.').fold(item, |value: &Value, key| &value[key]).clone();
        let mut keyed: Vec<_> = items.iter().map(key).zip(items.iter().cloned()).collect();
        keyed.sort_by(|left, right| compare(&left.0, &right.0));
        items = keyed.into_iter().map(|(_, item)| item).collect();
    }
    if call.is_set("sort_reverse") {
        items.reverse();
    }
    let Some(page) = call.parameter("page") else {
        return Ok(items.into_iter().map(|item| select_columns(call, item)).collect());
    };
    let total = items.len();
    filter_by_name(call, &mut items)?;
    let (page, size) = parse_page(page, call.parameter("page_size"))?;
    let (count, pages) = (items.len(), items.len().div_ceil(size));
    if page > pages.max(1) {
        let reason = format!("Page out of range, page: {page} page size: {size}, len: {count}");
        return Err(Response::error(400, "page_out_of_range", reason));
    }
    let items: Vec<_> =
        items.into_iter().skip((page - 1) * size).take(size).map(|it| select_columns(call, it)).collect();
    Ok(json!({
        "total_count": total,
        "filtered_count": count,
        "item_count": items.len(),
        "items": items,
        "page": page,
        "page_size": size,
        "page_count": pages,
    }))
}

/// Orders numbers before texts, and both after any other value.
fn compare(left: &Value, right: &Value) -> Ordering {
    left.as_str()
        .cmp(&right.as_str())
        .then(left.as_i64().cmp(&right.as_i64()))
        .then(left.as_bool().cmp(&right.as_bool()))
}

/// As in RabbitMQ, the filter ignores the letter case and applies only together with `page`.
fn filter_by_name(call: &Call, items: &mut Vec<Value>) -> Result<(), Response> {
    let Some(filter) = call.parameter("name") else { return Ok(()) };
    let pattern = call.is_set("use_regex").then(|| Pattern::parse(&format!("(?i){filter}")));
    let (pattern, part) = (pattern.transpose().map_err(Response::bad_request)?, filter.to_lowercase());
    items.retain(|item| {
        let name = item["name"].as_str().unwrap_or_default();
        pattern.as_ref().map_or_else(|| name.to_lowercase().contains(&part), |pattern| pattern.matches(name))
    });
    Ok(())
}

fn parse_page(page: &str, size: Option<&str>) -> Result<(usize, usize), Response> {
    match (page.parse(), size.map_or(Ok(DEFAULT_PAGE_SIZE), str::parse)) {
        (Ok(page @ 1..), Ok(size @ 1..=MAX_PAGE_SIZE)) => Ok((page, size)),
        _ => {
            let size = size.unwrap_or("undefined");
            let reason = format!("Invalid pagination parameters: page number {page}, page size {size}");
            Err(Response::error(400, "invalid_pagination_parameters", reason))
        }
    }
}

/// Keeps the fields that `columns` names. A dot separates the names of nested fields.
pub fn select_columns(call: &Call, mut object: Value) -> Value {
    if let Some(columns) = call.parameter("columns") {
        retain(&mut object, &columns.split(',').collect::<Vec<_>>());
    }
    object
}

fn retain(value: &mut Value, columns: &[&str]) {
    let Value::Object(fields) = value else { return };
    fields.retain(|key, field| {
        if columns.contains(&key.as_str()) {
            return true;
        }
        let nested: Vec<_> = columns.iter().filter_map(|it| it.strip_prefix(key.as_str())?.strip_prefix('.')).collect();
        retain(field, &nested);
        !nested.is_empty()
    });
}
