//! Reads `activemq.xml`, the configuration of ActiveMQ Classic.

mod broker;
mod destinations;
pub(crate) mod installation;
mod schema;
mod store;
mod values;
mod xml;

use self::values::Values;
use self::xml::Element;
use super::{File, Format};
use crate::activemq::Part;
use crate::reader::Reader;
use crate::{Input, Message, Origin};

pub(super) const FORMAT: Format = Format { name: "activemq.xml", recognises: |file| recognises(file.input), read };

/// The namespaces of ActiveMQ Classic since version 5.1, and before it.
const NAMESPACES: [&str; 2] = ["http://activemq.apache.org/schema/core", "http://activemq.org/config/1.0"];

/// An `activemq.xml` in its surroundings.
pub(crate) struct Configuration<'a> {
    pub input: &'a Input,
    /// Whether the text is a block scalar of the file at [`Input::path`], such as an entry of a ConfigMap. Empty lines
    /// then precede the text, so that its lines have their numbers in that file.
    pub is_embedded: bool,
    /// Looks up a variable of the broker's process, for placeholders. `--var` overrides it.
    pub environment: &'a dyn Fn(&str) -> Option<String>,
}

/// Whether a text configures a broker of ActiveMQ Classic, even if it has errors.
pub(crate) fn recognises(input: &Input) -> bool {
    let text = &input.text;
    if !text.trim_start().starts_with('<') || !NAMESPACES.iter().any(|it| text.contains(it)) {
        return false;
    }
    match xml::parse(input) {
        Ok(root) => root.descendants().into_iter().any(is_broker),
        Err(_) => ["<broker", ":broker"].iter().any(|tag| text.contains(tag)),
    }
}

fn is_broker(element: &Element) -> bool {
    element.name == "broker" && NAMESPACES.contains(&element.namespace.as_str())
}

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let (options, mut parts) = (reader.options, Vec::new());
    let environment = |name: &str| options.environment.get(name).cloned();
    for file in files {
        parts.push(Configuration { input: file.input, is_embedded: false, environment: &environment }.read(reader)?);
    }
    let origin = |_: &Part| Origin::Assumed("the files name the same store, so their brokers share it".into());
    reader.activemq.extend(Part::join_standbys(parts, origin));
    Ok(())
}

impl Configuration<'_> {
    /// Returns the broker, under the name of the file. A caller that knows the broker's containers replaces
    /// [`Part::name`], [`Part::brokers`], [`Part::version`] and [`Part::storage`], and adds the part to
    /// [`Reader::activemq`].
    pub fn read(&self, reader: &mut Reader<'_>) -> Result<Part, Message> {
        let root = xml::parse(self.input)?;
        let brokers: Vec<&Element> = root.descendants().into_iter().filter(|element| is_broker(element)).collect();
        let &[broker] = &brokers[..] else {
            let location = brokers.get(1).map_or(&root.location, |second| &second.location).clone();
            let text = format!("this file has {} <broker> elements in the namespace of ActiveMQ", brokers.len());
            return Err(Message::new(location, text).help("give each broker a file of its own"));
        };
        let mut values = Values { file: self, options: reader.options, warnings: Vec::new(), ineffective: Vec::new() };
        let mut part = Part::stock(&broker.location.file, &broker.location);
        store::read(&root, broker, &mut part, &mut values)?;
        self::broker::read(broker, &mut part, &mut values)?;
        destinations::read(broker, &mut part, &mut values)?;
        schema::check(broker, &mut values)?;
        schema::check_siblings(&root, broker, &mut values);
        reader.warnings.append(&mut values.warnings);
        reader.ineffective.append(&mut values.ineffective);
        Ok(part)
    }
}
