//! Reads the samples that teams have, and writes them as the keys of a caller or a producer.

mod curl;
mod dump;
mod histories;
mod http_file;
mod json;
mod leaves;
mod message;
mod openapi;
mod request;
mod shell;
mod template;
#[cfg(test)]
mod tests;
mod unique;
mod variation;

use std::collections::BTreeSet;
use std::path::Path;

pub use self::message::Message;
pub(crate) use self::message::Setting;
pub use self::request::Request;
pub(crate) use self::unique::{Uniqueness, with_unused_base};
pub(crate) use self::variation::Variation;

/// Returns the text of a file, or the reason why it cannot be read.
pub type ReadFile<'a> = &'a dyn Fn(&Path) -> Result<String, String>;

/// One input of the application.
pub enum Sample {
    /// An HTTP request.
    Requests {
        /// The requests that are made once, before the inputs.
        setup: Vec<Request>,
        /// The request that is repeated.
        input: Request,
    },
    /// A record or a message.
    Message(Message),
}

impl Sample {
    /// Reads the values of `--request`, of which the last is the input.
    ///
    /// # Errors
    /// If one is no `curl` command, no request of a `.http` file and no operation of an OpenAPI file, or has parts that cannot be sent.
    pub fn of_requests(values: &[String], read: ReadFile<'_>) -> Result<Sample, String> {
        let mut requests = Vec::new();
        for value in values {
            if curl::is_command(value) {
                requests.push(curl::parse(value, !requests.is_empty(), read)?);
                continue;
            }
            let (path, selector) = value.split_once('#').unwrap_or((value, ""));
            let text = read(path.as_ref())
                .map_err(|error| format!("{error}\nhelp: give a `curl` command, a .http file or an OpenAPI file"))?;
            let (text, extension) =
                (text.replace("\r\n", "\n"), path.rsplit('.').next().unwrap_or_default().to_lowercase());
            let result = match extension.as_str() {
                "json" | "yaml" | "yml" => openapi::parse(&text, selector).map(|it| requests.push(it)),
                other if !["http", "rest"].contains(&other) && curl::is_command(&text) => {
                    curl::parse(&text, !requests.is_empty(), read).map(|it| requests.push(it))
                }
                _ => {
                    http_file::add(&text, selector, &|name| read(&Path::new(path).with_file_name(name)), &mut requests)
                }
            };
            result.map_err(|error| format!("{path}: {error}"))?;
        }
        let mut setup: Vec<Request> =
            requests.into_iter().enumerate().map(|(index, it)| it.finish(index > 0)).collect::<Result<_, _>>()?;
        setup.iter().try_for_each(|request| json::check(&request.body))?;
        Ok(Sample::Requests { input: setup.pop().ok_or("there is no request")?, setup })
    }

    /// The ways in which the inputs differ from the sample, beside their unique and varied values.
    pub(crate) fn notes(&self) -> &[String] {
        match self {
            Sample::Requests { .. } => &[],
            Sample::Message(message) => &message.notes,
        }
    }

    /// The names of the fields whose schema permits no other value.
    pub(crate) fn constrained(&self) -> BTreeSet<String> {
        match self {
            Sample::Requests { input, .. } => input.constrained.clone(),
            Sample::Message(_) => BTreeSet::new(),
        }
    }

    /// Whether the sample has a value that this choice makes unique.
    pub(crate) fn has_values_for(&self, uniqueness: Uniqueness) -> bool {
        let keys = |uniqueness| match self {
            Sample::Requests { input, .. } => input.with_unique_values(uniqueness).keys(),
            Sample::Message(message) => message.keys(&Setting::default(), uniqueness),
        };
        uniqueness == Uniqueness::None || keys(uniqueness) != keys(Uniqueness::None)
    }
}

/// The only element whose number or one of whose names is `selector`. Without a selector, the only element, or the only POST.
fn select(names: &[Vec<String>], selector: &str) -> Result<usize, String> {
    let matches = |index: &usize| match selector {
        "" => names.len() == 1 || names[*index][0].starts_with("POST "),
        _ => selector.parse() == Ok(index + 1) || names[*index].iter().any(|name| name.eq_ignore_ascii_case(selector)),
    };
    match Vec::from_iter((0..names.len()).filter(matches))[..] {
        [only] => Ok(only),
        _ if names.is_empty() => Err("it has no request".to_owned()),
        _ => {
            let lines = names.iter().zip(1..).map(|(names, number)| format!("#{number}  {}", names.join(", ")));
            Err(format!("choose a request by adding its number or name to the file's name:{}", crate::indented(lines)))
        }
    }
}
