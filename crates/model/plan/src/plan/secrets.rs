//! Finds the secrets of a plan, and removes them from a copy.

use std::ops::Range;

use super::placeholders;
use crate::diagnostics::secrets::find::{self, is_secret_name};
use crate::diagnostics::secrets::mask::{Secrets, mask, overwrite};
use crate::diagnostics::secrets::of_request;
use crate::tables::input::{Field, Fields, Placeholders, SetupResponse};
use crate::tables::security::DEFAULT_PASS;
use crate::{Plan, Query, ServerInit, Value};

/// The values that are no secret under any name.
const PUBLIC_VALUES: [&str; 11] = ["true", "false", "yes", "no", "on", "off", "0", "1", "none", "guest", "changeit"];

/// Takes a text of the plan, and the parts that its name or its use marks as secret.
type Visitor<'a> = &'a mut dyn FnMut(&mut String, Marked);
/// Finds the secret parts of a text.
type Marked = fn(&str) -> Vec<Range<usize>>;

/// Marks all of a text, or nothing.
fn all_if(is_secret: bool) -> Marked {
    if is_secret { |text| vec![find::in_value(text)] } else { |_| Vec::new() }
}

impl Plan {
    /// The passwords of users and servers, and the values that look like secrets by their names or their place in a URL.
    #[doc(hidden)]
    pub fn secrets(&self) -> Secrets {
        let mut secrets = Secrets::default();
        let mut add = |secret: &str| secrets.add(secret, self.is_name(secret));
        self.passwords().for_each(&mut add);
        self.clone().visit_texts(&mut |text, marked| {
            for secret in self.find_secrets(text, marked).into_iter().map(|range| &text[range]) {
                add(secret);
                // A service decodes a parameter or a cookie before it logs it.
                if secret.contains('%') {
                    add(&strings::percent_decode(secret));
                }
            }
        });
        secrets
    }

    /// Replaces each password or other secret in a text by as many asterisks. One that is short, or is also a name in the
    /// scenario, is only recognised in a URL or in quotes after `password=`.
    pub fn hide_passwords(&self, text: String) -> String {
        self.secrets().hide(text)
    }

    /// The plan with asterisks for its passwords and other secrets. The lengths stay, since those of frames depend on them.
    #[must_use]
    pub fn without_passwords(&self) -> Plan {
        let (mut plan, secrets) = (self.clone(), self.secrets());
        plan.visit_texts(&mut |text, marked| {
            self.find_secrets(text, marked).into_iter().for_each(|range| overwrite(text, range));
            *text = self.hide_around_placeholders(text, &secrets);
        });
        plan.security.users.iter_mut().for_each(|user| user.password = mask(&user.password));
        plan.servers.iter_mut().for_each(|server| server.password = mask(&server.password));
        std::sync::Arc::make_mut(&mut plan.definitions.content).remove_secrets();
        if let Some(password) = self.default_password() {
            plan.cluster.config.set(DEFAULT_PASS, Value::Text(mask(password)));
        }
        plan
    }

    /// The plan as TOML for a trace or a report; see [`Plan::without_passwords`].
    pub fn to_toml_without_passwords(&self) -> String {
        self.without_passwords().to_toml()
    }

    fn passwords(&self) -> impl Iterator<Item = &str> {
        self.broker_passwords().chain(self.servers.iter().map(|server| server.password.as_str()))
    }

    /// Whether the text is a name that results show, such as the usual password `postgres`.
    fn is_name(&self, text: &str) -> bool {
        let of_servers = self.servers.iter().flat_map(|server| [&server.user, &server.database]);
        let names = self.security.users.iter().map(|user| &user.name).chain(of_servers);
        let names = names.chain(self.all_programs().map(|program| &program.service));
        names.chain(self.topics.iter().map(|topic| &topic.name)).any(|name| name == text)
            || self.definitions.content.users.iter().any(|user| user["name"] == text)
    }

    fn find_secrets(&self, text: &str, marked: Marked) -> Vec<Range<usize>> {
        let mut found = find::in_urls(text);
        found.extend(find::in_assignments(text).chain(marked(text)));
        found.retain(|range| {
            let value = &text[range.clone()];
            let is_variable = value.strip_prefix('$').is_some_and(|name| !name.contains(char::is_lowercase));
            let is_public = is_variable || PUBLIC_VALUES.iter().any(|it| it.eq_ignore_ascii_case(value));
            self.passwords().any(|it| it == value) || !is_public && self.placeholders_in(value).next().is_none()
        });
        found
    }

    fn placeholders_in<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Range<usize>> {
        let is_known = |name: &str| {
            Placeholders::NAMES.contains(&name)
                || Placeholders::cycle_of(name).is_some()
                || SetupResponse::placeholders(text).any(|it| it == name)
                || self.placeholder(name, "-").is_some()
        };
        let known = placeholders::find(text).filter(move |(_, name)| is_known(name));
        known.map(|(start, name)| start..start + name.len() + "{}".len())
    }

    /// Hides the secrets in a text that has placeholders, whose names may contain one.
    fn hide_around_placeholders(&self, text: &str, secrets: &Secrets) -> String {
        let (mut hidden, mut copied) = (String::new(), 0);
        for placeholder in self.placeholders_in(text) {
            hidden += &secrets.hide(text[copied..placeholder.start].to_owned());
            copied = placeholder.end;
            hidden += &text[placeholder];
        }
        hidden + &secrets.hide(text[copied..].to_owned())
    }

    /// Visits each text that the plan passes to a program, a server or an original broker.
    fn visit_texts(&mut self, visit: Visitor<'_>) {
        for program in self.all_programs_mut() {
            program.commands_mut().for_each(|command| visit_command(command, visit));
            visit_table(&mut program.env, visit);
        }
        for server in &mut self.servers {
            visit_table(&mut server.settings, visit);
            if let Some(ServerInit::Command { command, env }) = &mut server.init {
                visit_command(command, visit);
                visit_table(env, visit);
            }
            for query in server.queries.values_mut().chain(server.checks.values_mut()) {
                if let Query::Command(command) = query {
                    visit_command(command, visit);
                }
            }
        }
        self.callers.iter_mut().for_each(|caller| visit_caller(caller, visit));
        self.stubs.iter_mut().flat_map(|stub| &mut stub.routes).for_each(|route| visit(&mut route.body, all_if(false)));
        visit_table(&mut self.original.config, visit);
    }
}

fn visit_table<'a>(table: impl IntoIterator<Item = (&'a String, &'a mut String)>, visit: Visitor<'_>) {
    for (name, value) in table {
        if is_secret_name(name) {
            visit(value, all_if(true));
        } else if value.contains("://") && find::words(name).iter().any(|word| word.ends_with("hook")) {
            visit(value, |url| Vec::from_iter(find::last_segment(url)));
        } else {
            visit(value, all_if(false));
        }
    }
}

fn visit_command(words: &mut [String], visit: Visitor<'_>) {
    let mut previous = String::new();
    for word in words {
        let is_secret = find::is_secret_option(&previous, word);
        previous.clone_from(word);
        visit(word, all_if(is_secret));
    }
}

fn visit_caller(caller: &mut crate::Caller, visit: Visitor<'_>) {
    for (name, value) in &mut caller.headers {
        visit(value, if of_request::is_harmless_header(name) { all_if(false) } else { of_request::in_header });
    }
    visit(&mut caller.url, of_request::in_query);
    caller.body.iter_mut().for_each(|body| visit(body, of_request::in_body));
    caller.fields.iter_mut().for_each(|fields| visit_fields(fields, visit));
    caller.setup.iter_mut().for_each(|request| visit_caller(request, visit));
}

fn visit_fields(fields: &mut Fields, visit: Visitor<'_>) {
    fields.entries.iter_mut().for_each(|(name, field)| visit_field(field, of_request::is_secret_field(name), visit));
}

fn visit_field(field: &mut Field, is_secret: bool, visit: Visitor<'_>) {
    match field {
        Field::Text(text) => visit(text, all_if(is_secret)),
        Field::Array(elements) => elements.iter_mut().for_each(|element| visit_field(element, is_secret, visit)),
        Field::Table(fields) => visit_fields(fields, visit),
        _ => {}
    }
}
