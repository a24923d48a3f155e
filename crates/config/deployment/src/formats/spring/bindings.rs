//! Finds the bindings of Spring Cloud Stream, with the binder and the direction of each.

use std::collections::BTreeMap;

use crate::Message;
use crate::formats::application::document::{Entry, relaxed};
use crate::formats::application::environment::Environment;
use crate::formats::application::section::Section;
use crate::reader::Reader;

pub(super) const ROOT: &str = "spring.cloud.stream";
/// The maximum number of bindings of an application. Each repeats the binder's settings.
const MAX_BINDINGS: usize = 200;
/// The types of binder that are read, which are also the names of their keys below [`ROOT`].
const TYPES: [&str; 2] = ["kafka", "rabbit"];

/// A binding of an input or an output.
pub(super) struct Binding<'a, 'b> {
    pub name: &'a str,
    /// The name of the binding's client.
    pub client: String,
    /// One of [`TYPES`].
    pub binder_type: &'static str,
    /// The binder's name below `binders`, if a key names one.
    pub binder: Option<String>,
    pub is_input: bool,
    /// The keys that any binder has.
    pub common: Section<'a, 'b>,
}

impl<'a, 'b> Binding<'a, 'b> {
    /// The keys of the binding `name`, and those of all bindings.
    pub fn common_keys(environment: &'b Environment<'a>, name: &str, declaration: &'a Entry) -> Section<'a, 'b> {
        let prefixes = vec![format!("{ROOT}.bindings.{name}"), format!("{ROOT}.default")];
        Section { environment, prefixes, declaration, owner: "Spring Cloud Stream" }
    }

    pub fn side(&self) -> &'static str {
        if self.is_input { "consumer" } else { "producer" }
    }

    /// The keys that the binder adds to a consumer or a producer.
    pub fn extended(&self) -> Section<'a, 'b> {
        let (root, side) = (format!("{ROOT}.{}", self.binder_type), self.side());
        self.common.at(vec![format!("{root}.bindings.{}.{side}", self.name), format!("{root}.default.{side}")])
    }

    /// The application's keys below `prefix`, which the binder's own environment overrides.
    pub fn of_binder(&self, prefix: &str) -> Section<'a, 'b> {
        let own = self.binder.iter().map(|binder| format!("{ROOT}.binders.{binder}.environment.{prefix}"));
        let own = own.filter(|own| self.common.environment.below(own).next().is_some());
        self.common.at(own.chain([prefix.to_owned()]).collect())
    }
}

/// Returns the bindings to Kafka and RabbitMQ, and reports the others.
pub(super) fn find<'a, 'b>(
    environment: &'b Environment<'a>,
    application: &str,
    reader: &mut Reader<'_>,
) -> Result<Vec<Binding<'a, 'b>>, Message> {
    let mut declared: BTreeMap<String, (&str, &Entry)> = BTreeMap::new();
    for prefix in ["", ".kafka", ".rabbit"].map(|section| format!("{ROOT}{section}.bindings")) {
        for entry in environment.below(&prefix) {
            let name = entry.key_after(&prefix).split('.').next().unwrap_or_default();
            declared.entry(relaxed(name)).or_insert((name, entry));
            if declared.len() > MAX_BINDINGS {
                let text = format!("too many bindings: the limit is {MAX_BINDINGS}");
                return Err(Message::new(entry.location.clone(), text));
            }
        }
    }
    let mut bindings = Vec::new();
    for (name, entry) in declared.into_values() {
        let common = Binding::common_keys(environment, name, entry);
        let left_out = |reason| Message::new(entry.location.clone(), format!("this binding is left out: {reason}"));
        let (binder, binder_type) = binder(&common, name)?;
        let Some(binder_type) = binder_type else {
            let help = "if it uses one of them, set `spring.cloud.stream.default-binder` to kafka or rabbit";
            reader.skipped.push(left_out("no key ties it to the binder of Kafka or RabbitMQ").help(help));
            continue;
        };
        let Some(is_input) = is_input(environment, name) else {
            let help = "give it a `group` if it is an input, or a key below `producer` if it is an output";
            reader.warnings.push(left_out("only code says whether it is an input").help(help));
            continue;
        };
        bindings.push(Binding { name, client: format!("{application}-{name}"), binder_type, binder, is_input, common });
    }
    Ok(bindings)
}

/// The name of a binding's binder if a key gives it, and its type if that is one of [`TYPES`].
fn binder(common: &Section<'_, '_>, binding: &str) -> Result<(Option<String>, Option<&'static str>), Message> {
    let environment = common.environment;
    let has = |prefix: &str| environment.below(prefix).next().is_some();
    let has_own = |section: &str| has(&format!("{ROOT}.{section}"));
    if has_own(&format!("kafka.streams.bindings.{binding}")) {
        return Ok((None, None));
    }
    let named = environment.value(&common.key("binder"))?.or(environment.value(&format!("{ROOT}.default-binder"))?);
    let binders = format!("{ROOT}.binders");
    let only = environment.below(&binders).next().and_then(|it| it.key_after(&binders).split('.').next());
    let Some(name) = named.map(|name| name.value).or(only.map(String::from)) else {
        // The dependencies decide the binder. The keys are signs of them, in falling order of certainty.
        let is_streams = has_own("kafka.streams");
        let signs = [
            TYPES.map(|kind| has_own(&format!("{kind}.bindings.{binding}"))),
            [has_own("kafka.binder") || (has_own("kafka") && !is_streams), has_own("rabbit")],
            [has("spring.kafka"), has("spring.rabbitmq")].map(|has_keys| has_keys && !is_streams),
        ];
        return Ok((None, signs.iter().find_map(|signs| Some(TYPES[signs.iter().position(|sign| *sign)?]))));
    };
    let kind = environment.value(&format!("{binders}.{name}.type"))?.map_or(name.clone(), |kind| kind.value);
    Ok((Some(name), TYPES.into_iter().find(|known| *known == kind)))
}

/// The direction, from the name of a function's binding, else from the keys, else from a customary name.
fn is_input(environment: &Environment<'_>, binding: &str) -> Option<bool> {
    let has = |side: &str| {
        let keys = ["", ".kafka", ".rabbit"].map(|section| format!("{ROOT}{section}.bindings.{binding}.{side}"));
        environment.first(&keys.each_ref().map(String::as_str)).is_some()
    };
    let name = binding.to_ascii_lowercase();
    let signs = [
        (name.contains("-in-"), name.contains("-out-")),
        (has("consumer"), has("producer")),
        (name.contains("input") || name.ends_with("-in"), name.contains("output") || name.ends_with("-out")),
        (has("group"), false),
    ];
    signs.into_iter().find(|(is_input, is_output)| is_input != is_output).map(|(is_input, _)| is_input)
}
