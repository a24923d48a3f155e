//! Groups the keys of Redis into tables, and writes the query of each.

use std::collections::BTreeMap;

use plan::StoredTable;

/// Returns `[database, key, type, expires]` as JSON for each key of the first 16 databases.
pub const LIST: &str = "EVAL \"local r = {} for d = 0, 15 do if not redis.pcall('SELECT', d).err then \
    for _, k in ipairs(redis.call('KEYS', '*')) do \
    r[#r + 1] = cjson.encode({d, k, redis.call('TYPE', k).ok, redis.call('TTL', k) >= 0}) end end end return r\" 0";

const MIN_TOKEN_BYTES: usize = 16;

/// A key with `*` for its parts that have a digit or are random, as `order:*` for `order:o-17`.
fn pattern_of(key: &str) -> String {
    // A random token may lack a digit, and then has many capital and small letters.
    let is_token = |text: &str| {
        let capitals = text.bytes().filter(u8::is_ascii_uppercase).count();
        text.len() >= MIN_TOKEN_BYTES && 5 * capitals > text.len() && text.bytes().any(|byte| byte.is_ascii_lowercase())
    };
    let has_digit = |text: &&str| text.contains(|it: char| it.is_ascii_digit()) || is_token(text);
    // A group of a UUID may have only letters.
    let is_word =
        |word: &&str| !has_digit(word) && !word.trim_end_matches(['-', '_']).chars().all(|it| it.is_ascii_hexdigit());
    let part = |(index, part): (usize, &str)| match index {
        _ if !has_digit(&part) => part.to_owned(),
        0 => part.split_inclusive(['-', '_', '.', '/']).take_while(is_word).chain(["*"]).collect(),
        _ => "*".to_owned(),
    };
    Vec::from_iter(key.split(':').enumerate().map(part)).join(":")
}

/// `None` for a type of a module.
fn query(identifier: &str, kind: &str) -> Option<String> {
    let (command, arguments): (_, &[&str]) = match kind {
        "string" => ("GET", &[]),
        "hash" => ("HGETALL", &[]),
        "set" => ("SMEMBERS", &[]),
        "list" => ("LRANGE", &["0", "-1"]),
        "zset" => ("ZRANGE", &["0", "-1"]),
        "stream" => ("XRANGE", &["-", "+"]),
        _ => return None,
    };
    if !identifier.contains('*') {
        return Some([&[command, identifier], arguments].concat().join(" "));
    }
    let call =
        format!("redis.call('{command}', k{})", String::from_iter(arguments.iter().map(|it| format!(", '{it}'"))));
    let values = match kind {
        "string" => format!("{{{call}}}"),
        "hash" => format!("{{{call}.map}}"),
        _ => call,
    };
    let start = if kind == "hash" { "redis.setresp(3) " } else { "" };
    Some(format!(
        "EVAL \"{start}local r = {{}} for _, k in ipairs(redis.call('KEYS', ARGV[1])) do if redis.call('TYPE', k).ok == '{kind}' then \
         for _, v in ipairs({values}) do {} end end end return r\" 0 {identifier}",
        StoredTable::REDIS_ROW
    ))
}

/// Converts the rows of [`LIST`]. The query of a pattern gives each value or element with its key.
pub fn tables(rows: &[String]) -> Vec<StoredTable> {
    let mut tables = BTreeMap::new();
    for (database, key, kind, expires) in
        rows.iter().flat_map(|row| serde_json::from_str::<(u32, String, String, bool)>(row))
    {
        let pattern = pattern_of(&key);
        let is_plain =
            !pattern.is_empty() && pattern.chars().all(|it| it.is_ascii_alphanumeric() || "*:._-/".contains(it));
        let identifier = if is_plain { pattern } else { serde_json::Value::from(pattern).to_string() };
        if let Some(query) = query(&identifier, &kind) {
            tables.insert(
                (database, query.clone()),
                StoredTable { database: database.to_string(), identifier, query, expires },
            );
        }
    }
    tables.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_that_differ_only_in_their_ids_have_one_pattern() {
        let keys = ["ledger", "order:o-17:lines", "task-meta-abcdefab-12ab", "9f86", "verify:RzqiX-nStVALD-apcRIDXQ"];
        assert_eq!(keys.map(pattern_of), ["ledger", "order:*:lines", "task-meta-*", "*", "verify:*"]);
    }
}
