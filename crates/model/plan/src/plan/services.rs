//! Looks up the services, programs, stubs, servers and callers of a plan, by name.

use crate::{Burst, Caller, Consumer, Plan, Producer, Program, Server, Service, Stub};

impl Plan {
    /// Removes a queue and its bindings, so that a program declares them.
    pub fn leave_queue_to_programs(&mut self, name: &str) {
        if let Some(queueing) = self.queueing_mut() {
            queueing.queues.retain(|queue| queue.name != name);
            queueing.bindings.retain(|binding| binding.to_exchange || binding.destination != name);
        }
        self.undeclared.push(name.to_owned());
        self.undeclared.sort();
    }

    /// The programs of the services, the producers and the consumers, in this order.
    pub fn programs(&self) -> impl Iterator<Item = &Program> + Clone {
        let of_services = self.services.iter().map(|service| &service.program);
        let of_producers = self.producers.iter().flat_map(|producer| &producer.program);
        of_services.chain(of_producers).chain(self.consumers.iter().flat_map(|consumer| &consumer.program))
    }

    /// Like [`Plan::programs`], for changing them.
    pub fn programs_mut(&mut self) -> impl Iterator<Item = &mut Program> {
        let count = self.programs().count();
        self.all_programs_mut().take(count)
    }

    /// Whether a service, a producer or a consumer is a program.
    pub fn has_programs(&self) -> bool {
        self.programs().next().is_some()
    }

    /// The producer with this name, if any.
    pub fn producer(&self, name: &str) -> Option<&Producer> {
        self.producers.iter().find(|producer| producer.name == name)
    }

    /// The consumer or processor with this name, if any.
    pub fn consumer(&self, name: &str) -> Option<&Consumer> {
        self.consumers.iter().find(|consumer| consumer.name == name)
    }

    /// The programs that run until the end, and so are no jobs.
    pub fn lasting_programs(&self) -> Vec<&Program> {
        self.programs().filter(|program| !program.is_job).collect()
    }

    /// The stub with this name, if any.
    pub fn stub(&self, name: &str) -> Option<&Stub> {
        self.stubs.iter().find(|stub| stub.name == name)
    }

    /// The `[[service]]` with this name, if any.
    pub fn service(&self, name: &str) -> Option<&Service> {
        self.services.iter().find(|service| service.name == name)
    }

    /// The program of this service, producer or consumer, if any.
    pub fn program(&self, service: &str) -> Option<&Program> {
        self.programs().find(|program| program.service == service)
    }

    /// The server with this name, if any.
    pub fn server(&self, name: &str) -> Option<&Server> {
        self.servers.iter().find(|server| server.name == name)
    }

    /// The programs of the services, then those of the servers.
    pub fn all_programs(&self) -> impl Iterator<Item = &Program> {
        self.programs().chain(self.servers.iter().map(|server| &server.program))
    }

    /// Like [`Plan::all_programs`], for changing them.
    pub fn all_programs_mut(&mut self) -> impl Iterator<Item = &mut Program> {
        let of_services = self.services.iter_mut().map(|service| &mut service.program);
        let of_producers = self.producers.iter_mut().flat_map(|producer| &mut producer.program);
        let of_consumers = self.consumers.iter_mut().flat_map(|consumer| &mut consumer.program);
        of_services
            .chain(of_producers)
            .chain(of_consumers)
            .chain(self.servers.iter_mut().map(|server| &mut server.program))
    }

    /// Whether the run starts real processes, for a service, a server or an original broker.
    pub fn has_processes(&self) -> bool {
        self.all_programs().next().is_some() || self.original.is_selected()
    }

    /// The caller with this name, if any.
    pub fn caller(&self, name: &str) -> Option<&Caller> {
        self.callers.iter().find(|caller| caller.name == name)
    }

    /// Whether a producer or a caller has a burst.
    pub fn has_bursts(&self) -> bool {
        self.producers.iter().any(|it| !it.bursts.is_empty()) || self.callers.iter().any(|it| !it.bursts.is_empty())
    }

    /// Replaces the bursts of each built-in producer and each caller.
    pub fn set_bursts(&mut self, bursts: &[Burst]) {
        for producer in self.producers.iter_mut().filter(|producer| producer.program.is_none()) {
            producer.bursts = bursts.to_vec();
        }
        for caller in &mut self.callers {
            caller.bursts = bursts.to_vec();
        }
    }
}
