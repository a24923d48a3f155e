//! Reads the `ports` and `expose` of a service.

use super::project::Context;
use super::service::Service;
use crate::syntax::yaml::Node;

/// An item of `ports`.
pub(super) struct Port<'a> {
    pub item: &'a Node,
    /// The address on the host with its colon; may be empty.
    pub address: String,
    /// The port or range on the host; empty if Docker chooses one.
    pub published: String,
    /// The port or range in the container, which may end with `/tcp`.
    pub target: String,
}

impl Service {
    pub fn ports(&self) -> impl Iterator<Item = Port<'_>> {
        self.items("ports").map(|(item, context)| parse(item, context))
    }

    /// Whether the service publishes or exposes a port of its container.
    pub fn listens_on(&self, port: u16) -> bool {
        let mut all = self.ports().chain(self.items("expose").map(|(item, context)| parse(item, context)));
        all.any(|it| it.target.trim_end_matches("/tcp").parse() == Ok(port))
    }
}

fn parse<'a>(item: &'a Node, context: &Context) -> Port<'a> {
    let text = |node: Option<&Node>| node.and_then(|it| context.text(it)).map(|it| it.value);
    let Some(short) = text(Some(item)) else {
        let [published, target] = ["published", "target"].map(|key| text(item.get(key)).unwrap_or_default());
        return Port { item, address: String::new(), published, target };
    };
    let (host, target) = short.rsplit_once(':').unwrap_or(("", &short));
    let (address, published) = host.split_at(host.rfind(':').map_or(0, |colon| colon + 1));
    Port { item, address: address.to_owned(), published: published.to_owned(), target: target.to_owned() }
}
