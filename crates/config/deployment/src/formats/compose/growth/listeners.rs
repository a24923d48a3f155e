//! Gives the copies of a node their own listeners, and lets the nodes reach each other.

use std::collections::BTreeMap;

use super::copy::ServiceCopy;
use super::{Growth, is_loopback};
use crate::formats::compose::member::Member;
use crate::formats::compose::variables::split_at_closing_brace;
use crate::formats::images::Vendor;
use crate::kafka::Role;
use crate::kafka::quorum::items;

const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
const PROTOCOLS: &str = "listener.security.protocol.map";
const INTER_BROKER: &str = "inter.broker.listener.name";
/// The older variable of Bitnami's image for [`INTER_BROKER`].
const BITNAMI_INTER_BROKER: &str = "KAFKA_INTER_BROKER_LISTENER_NAME";
const PLAINTEXT: &str = "PLAINTEXT";
/// The listener that is added if the brokers have none at which they reach each other.
const NEW_LISTENER: (&str, u16) = ("REPLICATION", 19092);

#[derive(Clone, PartialEq)]
struct Listener {
    name: String,
    /// The host after interpolation.
    host: String,
    /// The host as it is written.
    raw_host: String,
    port: u16,
}

impl Listener {
    fn new(name: &str, host: &str, port: u16) -> Listener {
        Listener { name: name.to_owned(), host: host.to_lowercase(), raw_host: host.to_owned(), port }
    }

    fn at(&self, host: &str) -> Listener {
        Listener::new(&self.name, host, self.port)
    }
}

/// The listeners of a setting, which are empty if it is absent; `None` if they are not written out in its variable.
fn parse(member: &Member<'_>, setting: &str) -> Option<Vec<Listener>> {
    let Some((_, variable)) = member.variable(setting) else { return Some(Vec::new()) };
    let listener = |(raw, value): (&str, &str)| {
        let (name, address) = value.split_once("://")?;
        let (host, port) = address.rsplit_once(':')?;
        let raw = raw.strip_prefix(name)?.strip_prefix("://")?;
        let after_variable = raw.strip_prefix("${").map_or(Some(raw), |it| Some(split_at_closing_brace(it)?.1))?;
        let raw_host = &raw[..raw.len() - after_variable.len() + after_variable.find(':')?];
        let is_whole = raw_host.matches('{').count() == raw_host.matches('}').count() && !raw_host.contains('[');
        let listener = Listener { raw_host: raw_host.to_owned(), ..Listener::new(name, host, port.parse().ok()?) };
        is_whole.then_some(listener)
    };
    let (raw, value) = (&variable.text.raw, &variable.text.value);
    (items(raw).count() == items(value).count()).then(|| items(raw).zip(items(value)).map(listener).collect())?
}

fn render(listeners: &[Listener]) -> String {
    listeners.iter().map(|it| format!("{}://{}:{}", it.name, it.raw_host, it.port)).collect::<Vec<_>>().join(",")
}

/// The listeners of the model, with the defaults of its image.
#[derive(Clone)]
struct Listeners<'a> {
    model: &'a Member<'a>,
    bound: Vec<Listener>,
    advertised: Vec<Listener>,
    /// The name of the listener between brokers.
    inter_broker: &'a str,
}

impl<'a> Listeners<'a> {
    fn of(model: &'a Member<'a>) -> Option<Listeners<'a>> {
        let (bound, advertised) = (parse(model, LISTENERS)?, parse(model, ADVERTISED)?);
        let is_bitnami = model.image.vendor == Vendor::Bitnami;
        let bound = match bound.is_empty() {
            false => bound,
            true if is_bitnami => vec![Listener::new(PLAINTEXT, "", 9092)],
            true => advertised.iter().map(|listener| listener.at("0.0.0.0")).collect(),
        };
        let old_name = model.service().environment.get(BITNAMI_INTER_BROKER).map(|it| it.text.value.as_str());
        let name = model.settings.value(INTER_BROKER).or(old_name);
        let default = if is_bitnami && bound.iter().all(|it| it.name != PLAINTEXT) { "INTERNAL" } else { PLAINTEXT };
        let inter_broker = name.or(model.settings.value("security.inter.broker.protocol")).unwrap_or(default);
        let mut listeners = Listeners { model, bound, advertised, inter_broker };
        if listeners.advertised.is_empty() {
            listeners.advertised = listeners.bound.iter().filter(|it| !listeners.is_controller(it)).cloned().collect();
        }
        // Certificates name their hosts, and credentials between nodes may never have been used.
        let is_supported = |listener: &Listener| match listeners.protocol(listener) {
            PLAINTEXT => true,
            protocol => protocol == "SASL_PLAINTEXT" && !listeners.is_between_nodes(listener),
        };
        (!listeners.bound.is_empty() && listeners.bound.iter().all(is_supported)).then_some(listeners)
    }

    fn is_controller(&self, listener: &Listener) -> bool {
        items(self.model.settings.value("controller.listener.names").unwrap_or_default()).any(|it| it == listener.name)
    }

    fn is_between_nodes(&self, listener: &Listener) -> bool {
        self.is_controller(listener) || listener.name == self.inter_broker
    }

    fn protocol<'b>(&'b self, listener: &'b Listener) -> &'b str {
        let map = items(self.model.settings.value(PROTOCOLS).unwrap_or_default());
        let protocols: BTreeMap<&str, &str> = map.filter_map(|item| item.split_once(':')).collect();
        let default = if self.is_controller(listener) { PLAINTEXT } else { &listener.name };
        protocols.get(listener.name.as_str()).copied().unwrap_or(default)
    }

    /// Whether an address is the container's in the network. An empty host stands for the container's own name.
    fn is_internal(&self, listener: &Listener) -> bool {
        let Listener { host, .. } = listener;
        !is_loopback(host) && (host.is_empty() || self.model.service().hosts.contains(host))
    }

    /// The bound and the advertised listeners of a copy. Only its ports on the host differ from the model's.
    fn of_copy(&self, copy: &ServiceCopy<'_>) -> Option<[Vec<Listener>; 2]> {
        let renamed =
            |it: &Listener| if self.is_internal(it) && !it.host.is_empty() { it.at(&copy.name) } else { it.clone() };
        let advertised = |listener: &Listener| match copy.host_ports.get(&listener.port) {
            _ if self.is_internal(listener) => Some(renamed(listener)),
            _ if self.is_between_nodes(listener) => None,
            Some(port) => Some(Listener { port: *port, ..listener.clone() }),
            // A port that is not published is reached only from within the container.
            None => is_loopback(&listener.host).then(|| listener.clone()),
        };
        let is_bindable = |it: &Listener| self.is_internal(it) || is_loopback(&it.host) || it.host == "0.0.0.0";
        self.bound.iter().all(is_bindable).then_some(())?;
        Some([self.bound.iter().map(renamed).collect(), self.advertised.iter().map(advertised).collect::<Option<_>>()?])
    }
}

impl<'a> Growth<'a> {
    pub(super) fn extend_listeners(&mut self) -> Option<()> {
        let model = self.model;
        let before = Listeners::of(model)?;
        let after = self.connect_nodes(before.clone())?;
        let settings = [(LISTENERS, &before.bound, &after.bound), (ADVERTISED, &before.advertised, &after.advertised)];
        for (index, (setting, old, new)) in settings.into_iter().enumerate() {
            let name = model.variable_name(setting);
            if old != new {
                self.set_own(model.service(), &name, &render(new))?;
            }
            for copy in &mut self.copies {
                let [bound, advertised] = after.of_copy(copy)?;
                // The images derive absent listeners from the advertised ones, whose ports are those of the host.
                let is_derived =
                    setting == LISTENERS && model.variable(setting).is_none() && advertised != after.advertised;
                let own = &[bound, advertised][index];
                if own != new || is_derived {
                    copy.set_variable(&name, &render(own))?;
                }
            }
        }
        Some(())
    }

    /// A single node often talks to itself at `localhost`, at which no other node reaches it.
    fn connect_nodes(&mut self, mut listeners: Listeners<'a>) -> Option<Listeners<'a>> {
        let (model, service) = (self.model, self.model.service());
        let is_usable = |it: &Listener| it.name == listeners.inter_broker && listeners.is_internal(it);
        if model.role.is_broker() && !listeners.advertised.iter().any(is_usable) {
            let (name, port) = NEW_LISTENER;
            let has_conflict = listeners.bound.iter().any(|it| it.name == name || it.port == port)
                || model.settings.get("security.inter.broker.protocol").is_some()
                || model.image.vendor == Vendor::Bitnami && service.environment.contains_key(BITNAMI_INTER_BROKER);
            if has_conflict || self.services(Role::is_broker).len() > 1 {
                return None;
            }
            let implied = listeners.bound.iter().map(|it| format!("{}:{}", it.name, listeners.protocol(it)));
            let protocols = match model.settings.value(PROTOCOLS) {
                Some(map) => map.to_owned(),
                // A broker also needs the protocol of the controllers' listener.
                None if model.role == Role::Broker && model.settings.get("controller.listener.names").is_some() => {
                    return None;
                }
                None => implied.collect::<Vec<_>>().join(","),
            };
            self.set_own(service, &model.variable_name(PROTOCOLS), &format!("{protocols},{name}:{PLAINTEXT}"))?;
            self.set_own(service, &model.variable_name(INTER_BROKER), name)?;
            listeners.bound.push(Listener::new(name, "", port));
            listeners.advertised.push(Listener::new(name, &service.name, port));
            listeners.inter_broker = name;
        }
        let reachable = |all: &[Listener]| {
            let is_hidden = |it: &Listener| is_loopback(&it.host) && listeners.is_between_nodes(it);
            all.iter().map(|it| if is_hidden(it) { it.at(&service.name) } else { it.clone() }).collect()
        };
        Some(Listeners {
            bound: reachable(&listeners.bound),
            advertised: reachable(&listeners.advertised),
            ..listeners
        })
    }
}
