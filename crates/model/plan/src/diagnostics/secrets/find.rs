//! Recognises secrets by their names and by their place in a URL.

use std::ops::Range;

/// The endings of words that name a secret, as in `PGPASSWORD`.
const ENDINGS: &str = "password passwords passwd passphrase passcode secret secrets token credential credentials apikey \
    accesskey secretkey privatekey";
/// The whole words that name a secret.
const WORDS: &str = "pass auth authorization cookie jaas salt requirepass masterauth";
/// The words before `key` with which a name means no secret.
const PUBLIC_KEYS: &str =
    "routing binding partition idempotency dedup message record cache lock primary sort public queue list stream";
/// The last words of names whose values only describe a secret or its use, as in `TOKEN_URL`.
const DESCRIPTIONS: &str = "url uri endpoint host port file path dir location name user username id topic queue ttl timeout ms seconds \
    length type mode method mechanism mechanisms backends algorithm encryption enabled class";

/// A shorter user or segment of a URL is a name, and no key.
const MIN_KEY_LENGTH: usize = 8;

/// Whether a variable, a header, an option or a field with this name probably holds a secret.
pub fn is_secret_name(name: &str) -> bool {
    let words = words(name);
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let is_secret = |word: &&str| is_among(word, WORDS) || ENDINGS.split(' ').any(|ending| word.ends_with(ending));
    match words[..] {
        [.., last] if is_among(last, DESCRIPTIONS) => false,
        [.., kind, "key" | "keys" | "pwd" | "pw" | "pem"] if !is_among(kind, PUBLIC_KEYS) => true,
        _ => words.iter().any(is_secret),
    }
}

pub(crate) fn is_among(word: &str, words: &str) -> bool {
    words.split(' ').any(|it| it == word)
}

/// The words of a name, in lower case.
pub(crate) fn words(name: &str) -> Vec<String> {
    let name = with_word_breaks(name);
    name.split(|it: char| !it.is_ascii_alphabetic()).filter(|it| !it.is_empty()).map(str::to_owned).collect()
}

/// Turns `apiKey` into `api key`.
fn with_word_breaks(name: &str) -> String {
    let previous = std::iter::once(' ').chain(name.chars());
    let letters = name.chars().zip(previous).flat_map(|(letter, previous)| {
        [(previous.is_lowercase() && letter.is_uppercase()).then_some(' '), Some(letter.to_ascii_lowercase())]
    });
    letters.flatten().collect()
}

/// The passwords and keys in the text's URLs, and the values of their secret parameters.
pub(crate) fn in_urls(text: &str) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let mut start = 0;
    let mut is_https = false;
    for (index, rest) in text.split("://").enumerate() {
        if index > 0 {
            let url = until(rest, "\"'");
            let query = until(url, "?;").len();
            found.extend(password(until(url, "/?")).map(|range| shift(range, start)));
            if is_https {
                let keys = key_as_user(until(url, "/?")).into_iter().chain(webhook_token(&url[..query]));
                found.extend(keys.map(|range| shift(range, start)));
            }
            found.extend(in_assignments(&url[query..]).map(|range| shift(range, start + query)));
        }
        is_https = rest.ends_with("https");
        start += rest.len() + "://".len();
    }
    found.retain(|range| &text[range.clone()] != "guest" && !text[range.clone()].contains('{'));
    found
}

fn password(authority: &str) -> Option<Range<usize>> {
    let (account, _) = authority.rsplit_once('@')?;
    Some(account.find(':')? + 1..account.len())
}

/// A user without a password, which is the key in a DSN of Sentry and the token in a URL of git.
fn key_as_user(authority: &str) -> Option<Range<usize>> {
    let (account, _) = authority.rsplit_once('@')?;
    (account.len() >= MIN_KEY_LENGTH && !account.contains(':')).then_some(0..account.len())
}

/// The last segment of the path of a webhook, whose address is its only credential. `url` begins with the host.
fn webhook_token(url: &str) -> Option<Range<usize>> {
    let (host, path) = url.split_once('/')?;
    let is_webhook = host.contains("hook") || path.starts_with("api/webhooks/");
    last_segment(url).filter(|_| is_webhook && host.contains('.'))
}

/// The last segment of a URL's path, if it is long and no plain word.
pub(crate) fn last_segment(url: &str) -> Option<Range<usize>> {
    let url = until(url, "?").trim_end_matches('/');
    let (before, segment) = url.rsplit_once('/')?;
    let is_random = segment.contains(|it: char| it.is_ascii_digit() || it.is_ascii_uppercase());
    (segment.len() >= MIN_KEY_LENGTH && is_random && !before.ends_with('/')).then_some(before.len() + 1..url.len())
}

/// The values in `NAME=VALUE`, `"NAME": "VALUE"` and `--NAME VALUE` whose names are secret.
pub(crate) fn in_assignments(text: &str) -> impl Iterator<Item = Range<usize>> {
    in_assignments_to(text, is_secret_name)
}

/// Like [`in_assignments`], with another test of the names.
pub(crate) fn in_assignments_to(text: &str, is_secret: fn(&str) -> bool) -> impl Iterator<Item = Range<usize>> {
    text.match_indices(['=', ':', ' ']).filter_map(move |(at, separator)| {
        let before = if separator == ":" { text[..at].strip_suffix('"')? } else { &text[..at] };
        let name = before.rsplit(|it: char| !it.is_ascii_alphanumeric() && !"._-".contains(it)).next()?;
        let rest = if separator == "=" { &text[at + 1..] } else { text[at + 1..].trim_start() };
        if !(if separator == " " { is_secret_option(name, rest) } else { is_secret(name) }) {
            return None;
        }
        let start = text.len() - rest.len();
        match rest.chars().next()? {
            quote @ ('"' | '\'') => Some(shift(0..closing_quote(&rest[1..], quote)?, start + 1)),
            _ => (separator != ":").then(|| shift(0..until(rest, "&;\"'`").len(), start)),
        }
    })
}

/// The index of the first `quote` that no backslash escapes.
fn closing_quote(text: &str, quote: char) -> Option<usize> {
    let is_escaped = |at: usize| text[..at].bytes().rev().take_while(|byte| *byte == b'\\').count() % 2 == 1;
    text.match_indices(quote).map(|(at, _)| at).find(|at| !is_escaped(*at))
}

/// Whether `next` is the value of an option such as `--password`.
pub(crate) fn is_secret_option(word: &str, next: &str) -> bool {
    let name = word.strip_prefix("--").filter(|name| !name.starts_with("no-") && !name.contains('='));
    name.is_some_and(is_secret_name) && !next.starts_with('-')
}

/// The part of a secret value after a scheme of HTTP such as `Bearer`.
pub(crate) fn in_value(value: &str) -> Range<usize> {
    // Schemes are case-insensitive (RFC 9110, section 11.1).
    let is_scheme = |word: &str| ["bearer", "basic", "token"].iter().any(|it| it.eq_ignore_ascii_case(word));
    let secret = value.split_once(' ').filter(|(word, _)| is_scheme(word)).map_or(value, |(_, rest)| rest.trim_start());
    value.len() - secret.len()..value.len()
}

/// The text before the first whitespace or one of `ends`.
fn until<'a>(text: &'a str, ends: &str) -> &'a str {
    text.split(|it: char| it.is_whitespace() || ends.contains(it)).next().unwrap_or(text)
}

fn shift(range: Range<usize>, distance: usize) -> Range<usize> {
    range.start + distance..range.end + distance
}
