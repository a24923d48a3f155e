//! Replaces the placeholders in a program's `command` and `env`.

use crate::Plan;

/// The placeholders without an argument.
pub const NAMES: [&str; 5] = ["bootstrap", "url", "urls", "node", "instance"];
/// The beginning of the placeholder for a stub's URL.
pub const STUB_URL: &str = "url:";

impl Plan {
    /// Replaces the placeholders in an argument or an environment variable of a program's node, such as `billing-0`.
    /// Any other text in braces stays as it is, and so does a shell's `${NAME}`.
    pub fn expand(&self, text: &str, node: &str) -> String {
        let (mut expanded, mut copied) = (String::new(), 0);
        for (start, name) in find(text) {
            if let Some(value) = self.placeholder(name, node) {
                expanded.extend([&text[copied..start], &value]);
                copied = start + name.len() + "{}".len();
            }
        }
        expanded + &text[copied..]
    }

    fn placeholder(&self, name: &str, node: &str) -> Option<String> {
        let addresses = (1..=self.cluster.brokers).map(|id| format!("broker-{id}:{}", self.system.client_port()));
        let url = |address: String| (self.system.catalogue().url)(&address);
        match name {
            "bootstrap" => Some(addresses.collect::<Vec<_>>().join(",")),
            "url" => addresses.map(url).next()?,
            "urls" => Some(addresses.map(url).collect::<Option<Vec<_>>>()?.join(",")),
            "node" => Some(node.to_owned()),
            "instance" => node.rsplit_once('-').map(|(_, number)| number.to_owned()),
            _ => self.stub(name.strip_prefix(STUB_URL)?).map(|stub| format!("http://{}:{}", stub.name, stub.port)),
        }
    }
}

/// The text in each innermost pair of braces that does not follow a `$`, with the index of its opening brace.
pub fn find(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.match_indices('{').filter(|(start, _)| !text[..*start].ends_with('$')).filter_map(|(start, _)| {
        let rest = &text[start + 1..];
        let end = rest.find(['{', '}'])?;
        rest[end..].starts_with('}').then_some((start, &rest[..end]))
    })
}
