//! Looks up the services, programs, stubs, servers and callers of a plan, and their options, by name.

use crate::{Burst, Caller, FailurePolicy, Plan, Program, Server, Service, Stub, Subscriber};

impl Plan {
    /// Removes a queue and its bindings, so that a program declares them.
    pub fn leave_queue_to_programs(&mut self, name: &str) {
        self.queueing.queues.retain(|queue| queue.name != name);
        self.queueing.bindings.retain(|binding| binding.to_exchange || binding.destination != name);
        self.provisional_queues.retain(|queue| queue != name);
        self.undeclared.push(name.to_owned());
        self.undeclared.sort();
    }

    /// The programs that run until the end, and so are no jobs.
    pub fn lasting_programs(&self) -> Vec<&Program> {
        self.programs.iter().filter(|program| !program.is_job).collect()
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
        self.programs.iter().find(|program| program.service == service)
    }

    /// The server with this name, if any.
    pub fn server(&self, name: &str) -> Option<&Server> {
        self.servers.iter().find(|server| server.name == name)
    }

    /// The programs of the services, then those of the servers.
    pub fn all_programs(&self) -> impl Iterator<Item = &Program> {
        self.programs.iter().chain(self.servers.iter().map(|server| &server.program))
    }

    /// Like [`Plan::all_programs`], for changing them.
    pub fn all_programs_mut(&mut self) -> impl Iterator<Item = &mut Program> {
        self.programs.iter_mut().chain(self.servers.iter_mut().map(|server| &mut server.program))
    }

    /// Whether the run starts real processes, for a service, a server or an original broker.
    pub fn has_processes(&self) -> bool {
        self.all_programs().next().is_some() || self.original.is_selected()
    }

    /// The caller with this name, if any.
    pub fn caller(&self, name: &str) -> Option<&Caller> {
        self.callers.iter().find(|caller| caller.name == name)
    }

    /// The bursts of a producer, in time order.
    pub fn bursts_of(&self, producer: &str) -> &[Burst] {
        self.bursts.get(producer).map_or(&[], Vec::as_slice)
    }

    /// The number of records in all bursts of one node of a producer.
    pub fn burst_records(&self, producer: &str) -> u64 {
        self.bursts_of(producer).iter().map(|burst| u64::from(burst.count)).sum()
    }

    /// The failure policy of a consumer or a processor, on any kind of broker.
    pub fn failure_policy(&self, consumer: &str) -> FailurePolicy {
        let of_subscriber = |it: &Subscriber| FailurePolicy::of_subscriber(&it.fails, it.on_failure);
        let own = self.failure_policies.get(consumer).cloned();
        own.or_else(|| self.queueing.subscriber(consumer).map(of_subscriber)).unwrap_or_default()
    }
}
