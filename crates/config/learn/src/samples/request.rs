//! Holds a sample request, and writes its keys.

use base64::Engine;
use indexmap::IndexMap;
use plan::write::{inline_table, key, text};
use regex_lite::Captures;

use super::unique::{self, Uniqueness};
use crate::ids::regex;
use crate::names::has_any;

/// The headers that a caller writes itself, or whose responses it could not read.
const LEFT_OUT: [&str; 5] = ["content-length", "transfer-encoding", "connection", "accept-encoding", "expect"];
pub(super) const FORM: &str = "application/x-www-form-urlencoded";
pub(super) const JSON: &str = "application/json";
/// A variable such as `{{token}}`.
pub(super) const VARIABLE: &str = r"\{\{\s*([^{}]*?)\s*\}\}";

/// An HTTP request whose texts are templates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Request {
    pub(crate) method: String,
    pub(crate) url: String,
    pub(crate) headers: IndexMap<String, String>,
    pub(crate) body: String,
}

/// The value of `Authorization` for `USER:PASSWORD`.
pub(super) fn basic(account: &str) -> String {
    format!("Basic {}", base64::engine::general_purpose::STANDARD.encode(account))
}

/// Percent-encodes a text, except for its variables and the placeholders that make it unique.
pub(super) fn encode_template(text: &str) -> String {
    let encode = |found: &Captures<'_>| {
        found.name("other").map_or(found[0].to_owned(), |it| strings::percent_encode(it.as_str()))
    };
    regex(&format!(r"{VARIABLE}|\{{(?:n|uuid)\}}|(?s)(?<other>.)")).replace_all(text, encode).into_owned()
}

impl Request {
    /// The port of the URL.
    pub fn port(&self) -> Option<u16> {
        plan::HttpUrl::parse(&self.url).ok().map(|url| url.port)
    }

    pub(super) fn header(&self, name: &str) -> Option<&String> {
        self.headers.iter().find(|it| it.0.eq_ignore_ascii_case(name)).map(|it| it.1)
    }

    pub(crate) fn set_default_header(&mut self, name: &str, value: &str) {
        if self.header(name).is_none() {
            self.headers.insert(name.to_owned(), value.to_owned());
        }
    }

    pub(super) fn add_header(&mut self, line: &str) -> Result<(), String> {
        let (name, value) = line.split_once(':').ok_or_else(|| format!("`{line}` is no header; write NAME: VALUE"))?;
        if !LEFT_OUT.contains(&name.trim().to_lowercase().as_str()) {
            self.headers.insert(name.trim().to_owned(), value.trim().to_owned());
        }
        Ok(())
    }

    /// Turns the remaining variables into placeholders, and the URL into one of plain HTTP.
    pub(super) fn finish(mut self, follows_another: bool) -> Result<Request, String> {
        let mut unknown = None;
        let mut placeholder = |found: &Captures<'_>| match found[1].split(' ').next().unwrap_or_default() {
            "$uuid" | "$guid" | "$random.uuid" | "$randomUUID" => "{uuid}".to_owned(),
            // A range may be too small for unique values.
            "$randomInt" if !found[1].contains(' ') => format!("{}{{n}}", unique::BASE),
            "$isoTimestamp" | "$datetime" => "{timestamp}".to_owned(),
            name if follows_another && !name.starts_with('$') => format!("{{response:{name}}}"),
            _ => unknown.insert(found[0].to_owned()).clone(),
        };
        for text in self.headers.values_mut().chain([&mut self.url, &mut self.body]) {
            *text = regex(VARIABLE).replace_all(text, &mut placeholder).into_owned();
        }
        if let Some(name) = unknown {
            return Err(format!(
                "{name} has no value\nhelp: write the value in its place, or add an earlier --request that returns it"
            ));
        }
        let rest = regex("(?i)^https?://").replace(&self.url, "").replacen("0.0.0.0", "localhost", 1);
        let encode =
            |it: char| if it.is_ascii_graphic() { it.to_string() } else { strings::percent_encode(it.to_string()) };
        let host = if rest.starts_with('/') { self.header("host").map_or("localhost", String::as_str) } else { "" };
        self.url = format!("http://{host}{}", String::from_iter(rest.chars().map(encode)));
        plan::HttpUrl::parse(&self.url).map_err(|problem| format!("{}: {}", self.url, problem.message))?;
        Ok(self)
    }

    pub(crate) fn with_unique_values(&self, uniqueness: Uniqueness) -> Request {
        let mut request = self.clone();
        let keys =
            request.headers.iter_mut().filter(|(name, value)| has_any(name, "idempotency") && !value.contains('{'));
        keys.for_each(|(_, value)| "{uuid}".clone_into(value));
        let (path, query) = self.url.split_once('?').unwrap_or((&self.url, ""));
        let subject =
            path.rsplit('/').find(|it| !it.is_empty() && !["create", "new", "add"].contains(it)).unwrap_or_default();
        let is_form =
            self.header("content-type").is_some_and(|it| it.starts_with(FORM)) && !self.body.starts_with(['{', '[']);
        match () {
            () if unique::is_marked(&self.url) || unique::is_marked(&self.body) => {}
            () if uniqueness == Uniqueness::Path && uniqueness.in_path(path) != path => {
                request.url = self.url.replacen(path, &uniqueness.in_path(path), 1)
            }
            () if self.body.is_empty() && !query.is_empty() => {
                request.url = format!("{path}?{}", uniqueness.in_form(query, subject))
            }
            () if is_form => request.body = uniqueness.in_form(&self.body, subject),
            () => request.body = uniqueness.in_body(&self.body, subject),
        }
        request
    }

    pub(crate) fn keys(&self) -> String {
        let is_implied = |name: &str, value: &str| {
            name.eq_ignore_ascii_case("content-type") && value == JSON && self.body.starts_with('{')
        };
        let headers = self.headers.iter().filter(|(name, value)| !is_implied(name, value));
        let headers = Vec::from_iter(headers.map(|(name, value)| format!("{} = {}", key(name), text(value))));
        let mut keys = format!("method = {}\nurl = {}\n", text(&self.method), text(&self.url));
        keys.extend((!headers.is_empty()).then(|| format!("headers = {}\n", inline_table(&headers))));
        keys.extend((!self.body.is_empty()).then(|| unique::content_key("body", &self.body)));
        keys
    }
}
