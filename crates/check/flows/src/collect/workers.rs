//! Finds the services that work on a flow's inputs.

use plan::{Consumer, Flow, FlowEnd, Plan};

/// The consumers whose commits or acknowledgements show that an input is finished. Empty if the outputs come from a service further on.
pub fn workers<'a>(plan: &'a Plan, flow: &Flow) -> Vec<&'a Consumer> {
    let FlowEnd::Messages(from) = &flow.from else { return Vec::new() };
    let is_reader = |consumer: &&Consumer| consumer.topics.contains(from) || is_only_program(plan, consumer);
    let mut readers: Vec<&Consumer> = plan.consumers.iter().filter(is_reader).collect();
    let is_program = |consumer: &&Consumer| consumer.program.is_some();
    if plan.consumers.iter().any(|consumer| is_declared_writer(plan, flow, consumer)) {
        readers.retain(|reader| is_declared_writer(plan, flow, reader));
    } else if readers.iter().any(is_program) || has_undeclared_reader(plan) {
        readers.retain(is_program);
    }
    readers
}

fn is_declared_writer(plan: &Plan, flow: &Flow, consumer: &Consumer) -> bool {
    flow.destinations().any(|to| match to {
        FlowEnd::Messages(to) => consumer.output.as_ref().is_some_and(|output| output.to == *to),
        FlowEnd::Facts(name) => plan.program(&consumer.name).is_some_and(|program| program.reports(name)),
    })
}

/// The only program of a scenario reads the inputs, even if it does not say so.
fn is_only_program(plan: &Plan, consumer: &Consumer) -> bool {
    plan.consumers.len() == 1 && plan.lasting_programs().len() == 1 && consumer.topics.is_empty()
}

/// Whether a program may read any topic or queue, since the scenario does not say which.
fn has_undeclared_reader(plan: &Plan) -> bool {
    let is_declared = |service: &str| {
        plan.producers.iter().any(|producer| producer.name == service)
            || plan.consumers.iter().any(|consumer| consumer.name == service && !consumer.topics.is_empty())
    };
    plan.lasting_programs().iter().any(|program| !is_declared(&program.service))
}
