//! Holds the exchanges, queues, bindings and policies of one virtual host, and keeps them consistent.

use std::collections::BTreeMap;
use std::rc::Rc;

use amqp::v091::{Exception, ReplyCode};

use crate::exchange::precondition_failed;
use crate::{Binding, Change, Destination, Exchange, ExchangeType, Policy, Queue, QueueKind, matching};

/// An exchange with the bindings of which it is the source.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Source {
    pub exchange: Exchange,
    /// The bindings by their key. No list is empty.
    pub bindings: BTreeMap<String, Vec<Binding>>,
}

/// A namespace of exchanges and queues. Both ends of each binding exist.
#[derive(Clone, PartialEq, Debug)]
pub struct VirtualHost {
    name: String,
    pub(crate) sources: BTreeMap<String, Source>,
    pub(crate) queues: BTreeMap<String, Rc<Queue>>,
    /// The regular and the operator policies, by name.
    pub(crate) policies: [BTreeMap<String, Policy>; 2],
    pub(crate) default_queue_kind: Option<QueueKind>,
}

impl VirtualHost {
    pub(crate) fn new(name: &str) -> VirtualHost {
        let (sources, queues, policies) = Default::default();
        let mut vhost = VirtualHost { name: name.to_owned(), sources, queues, policies, default_queue_kind: None };
        Exchange::predeclared(name).into_iter().for_each(|exchange| vhost.insert_exchange(exchange));
        vhost
    }

    /// The virtual host's name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The type of a queue that is declared without `x-queue-type`, if it is not the node's default.
    pub fn default_queue_kind(&self) -> Option<QueueKind> {
        self.default_queue_kind
    }

    /// Returns the exchange with this name.
    pub fn exchange(&self, name: &str) -> Option<&Exchange> {
        self.sources.get(name).map(|source| &source.exchange)
    }

    /// Returns the queue with this name.
    pub fn queue(&self, name: &str) -> Option<&Rc<Queue>> {
        self.queues.get(name)
    }

    /// Returns the exchange with this name, or RabbitMQ's error 404.
    pub fn require_exchange(&self, name: &str) -> Result<&Exchange, Exception> {
        self.exchange(name).ok_or_else(|| self.not_found("exchange", name))
    }

    /// Returns the queue with this name, or RabbitMQ's error 404.
    pub fn require_queue(&self, name: &str) -> Result<&Rc<Queue>, Exception> {
        self.queue(name).ok_or_else(|| self.not_found("queue", name))
    }

    /// Checks that the exchange exists and that a client may publish to it.
    pub fn check_publish(&self, exchange: &str) -> Result<(), Exception> {
        let exchange = self.require_exchange(exchange)?;
        if exchange.internal {
            return Err(Exception::new(ReplyCode::AccessRefused, format!("cannot publish to internal {exchange}")));
        }
        Ok(())
    }

    /// All exchanges, ordered by name.
    pub fn exchanges(&self) -> impl Iterator<Item = &Exchange> {
        self.sources.values().map(|source| &source.exchange)
    }

    /// All queues, ordered by name.
    pub fn queues(&self) -> impl Iterator<Item = &Rc<Queue>> {
        self.queues.values()
    }

    /// All bindings, ordered by source and key. The default exchange has none.
    pub fn bindings(&self) -> impl Iterator<Item = &Binding> {
        self.sources.values().flat_map(|source| source.bindings.values().flatten())
    }

    fn not_found(&self, kind: &str, name: &str) -> Exception {
        Exception::new(ReplyCode::NotFound, format!("no {kind} '{name}' in vhost '{}'", self.name))
    }

    fn insert_exchange(&mut self, exchange: Exchange) {
        self.sources.insert(exchange.name.clone(), Source { exchange, bindings: BTreeMap::new() });
    }

    /// Checks a declaration, and returns whether the exchange exists.
    pub(crate) fn check_exchange(&self, exchange: &Exchange) -> Result<bool, Exception> {
        refuse_default_exchange(&exchange.name)?;
        match self.exchange(&exchange.name) {
            Some(current) => current.check_equivalent(exchange).map(|()| true),
            None => exchange.check_new().map(|()| false),
        }
    }

    pub(crate) fn declare_exchange(&mut self, exchange: Exchange, changes: &mut Vec<Change>) -> Result<(), Exception> {
        if !self.check_exchange(&exchange)? {
            changes.push(Change::ExchangeAdded(exchange.clone()));
            self.insert_exchange(exchange);
        }
        Ok(())
    }

    pub(crate) fn delete_exchange(
        &mut self,
        name: &str,
        if_unused: bool,
        changes: &mut Vec<Change>,
    ) -> Result<(), Exception> {
        refuse_default_exchange(name)?;
        if name.starts_with("amq.") {
            let explanation = format!("deletion of system exchange '{name}' in vhost '{}' not allowed", self.name);
            return Err(Exception::new(ReplyCode::AccessRefused, explanation));
        }
        if let Some(source) = self.sources.get(name).filter(|source| if_unused && !source.bindings.is_empty()) {
            return Err(precondition_failed(format!("{} in use", source.exchange)));
        }
        self.remove_exchanges(vec![name.to_owned()], changes);
        Ok(())
    }

    pub(crate) fn remove_queue(&mut self, name: &str, changes: &mut Vec<Change>) {
        self.queues.remove(name);
        let unused = self.remove_bindings_to(&Destination::Queue(name.to_owned()), changes);
        self.remove_exchanges(unused, changes);
    }

    /// Removes exchanges, and then every auto-delete exchange that loses its last binding as a result.
    fn remove_exchanges(&mut self, mut names: Vec<String>, changes: &mut Vec<Change>) {
        while let Some(name) = names.pop() {
            let Some(source) = self.sources.remove(&name) else { continue };
            changes.extend(source.bindings.into_values().flatten().map(Change::BindingRemoved));
            names.extend(self.remove_bindings_to(&Destination::Exchange(name), changes));
            changes.push(Change::ExchangeRemoved(source.exchange));
        }
    }

    /// Returns the auto-delete exchanges that have lost their last binding.
    fn remove_bindings_to(&mut self, destination: &Destination, changes: &mut Vec<Change>) -> Vec<String> {
        let bindings: Vec<_> = self.bindings().filter(|binding| binding.destination == *destination).cloned().collect();
        let remove =
            |binding: &Binding| self.remove_binding(binding, |other| other.destination == *destination, changes);
        bindings.iter().filter_map(remove).collect()
    }

    /// Removes the selected bindings among those with the source and key of `binding`. Returns the source if it is an
    /// auto-delete exchange that has lost its last binding.
    fn remove_binding(
        &mut self,
        binding: &Binding,
        is_selected: impl Fn(&Binding) -> bool,
        changes: &mut Vec<Change>,
    ) -> Option<String> {
        let source = self.sources.get_mut(&binding.source)?;
        let same_key = source.bindings.get_mut(&binding.routing_key)?;
        changes.extend(same_key.extract_if(.., |other| is_selected(other)).map(Change::BindingRemoved));
        if same_key.is_empty() {
            source.bindings.remove(&binding.routing_key);
        }
        (source.exchange.auto_delete && source.bindings.is_empty()).then(|| binding.source.clone())
    }

    pub(crate) fn has_binding(&self, binding: &Binding) -> bool {
        let same_key = self.sources.get(&binding.source).and_then(|source| source.bindings.get(&binding.routing_key));
        same_key.is_some_and(|bindings| bindings.contains(binding))
    }

    pub(crate) fn bind(&mut self, binding: Binding, changes: &mut Vec<Change>) -> Result<(), Exception> {
        refuse_default_ends(&binding)?;
        let kind = self.require_exchange(&binding.source)?.kind;
        match &binding.destination {
            Destination::Queue(name) => self.require_queue(name).map(drop)?,
            Destination::Exchange(name) => self.require_exchange(name).map(drop)?,
        }
        if kind == ExchangeType::Headers {
            matching::check_match_mode(&binding.arguments)?;
        }
        if kind == ExchangeType::LocalRandom {
            self.check_local_random(&binding)?;
        }
        if !self.has_binding(&binding) {
            changes.push(Change::BindingAdded(binding.clone()));
            let source = self.sources.get_mut(&binding.source).expect("the source was found above");
            source.bindings.entry(binding.routing_key.clone()).or_default().push(binding);
        }
        Ok(())
    }

    pub(crate) fn unbind(&mut self, binding: &Binding, changes: &mut Vec<Change>) -> Result<(), Exception> {
        refuse_default_ends(binding)?;
        let unused = self.remove_binding(binding, |other| other == binding, changes);
        self.remove_exchanges(unused.into_iter().collect(), changes);
        Ok(())
    }
}

fn refuse_default_exchange(name: &str) -> Result<(), Exception> {
    if name.is_empty() {
        return Err(Exception::new(ReplyCode::AccessRefused, "operation not permitted on the default exchange"));
    }
    Ok(())
}

fn refuse_default_ends(binding: &Binding) -> Result<(), Exception> {
    if let Destination::Exchange(name) = &binding.destination {
        refuse_default_exchange(name)?;
    }
    refuse_default_exchange(&binding.source)
}
