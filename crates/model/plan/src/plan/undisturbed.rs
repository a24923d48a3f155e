//! Derives the plans of undisturbed runs, which list the effects of each input.

use crate::{Duration, Learning, Plan, Rate, Reference};

/// The time that the last input has to arrive. Kafka Streams commits only every 30 s.
pub const ARRIVAL: Duration = Duration::from_secs(40);
/// The highest rate of a reference, at which a service usually finishes one input before the next arrives.
const FASTEST: Rate = Rate { count: 30, per: Duration::from_secs(60) };
const SLOWEST: Rate = Rate { count: 1, per: Duration::from_secs(60) };
/// The time from the last input to the end of the inputs.
const MARGIN: Duration = Duration::from_millis(900);

impl Plan {
    /// The plan without its faults and checks. Each source sends at least so many inputs, and the run lists all messages, facts and rows.
    /// A history is one input.
    pub fn undisturbed(&self, inputs: u32, rate: Rate) -> Plan {
        let mut plan = self.clone();
        plan.remove_faults();
        plan.remove_checks();
        plan.learning = Some(Learning::Inputs);
        plan.phases.ends_early = false;
        plan.phases.sends_odd_inputs = false;
        plan.phases.odd_only = None;
        plan.network.short_reads = false;

        let contents = self.producers.iter().filter_map(|producer| producer.input.as_ref());
        let messages = contents.map(|input| input.messages_for(inputs)).fold(u64::from(inputs), u64::max);
        let end_of_inputs = Duration::from_nanos(rate.interval().nanos() * (messages - 1)).plus(MARGIN);
        plan.phases.inputs_start = Some(Duration::ZERO);
        plan.phases.inputs_stop = Some(end_of_inputs);
        plan.phases.chaos = end_of_inputs.plus(Duration::from_secs(1));
        plan.phases.settle = ARRIVAL;
        for producer in plan.producers.iter_mut().filter(|producer| producer.program.is_none()) {
            producer.rate = rate;
        }
        for caller in &mut plan.callers {
            caller.rate = rate;
            // The warm-up has been chosen to include the delays.
            if caller.setup.is_empty() {
                caller.delay = Duration::ZERO;
            }
        }
        plan
    }

    /// The value of `expect.reference`, unless the run has odd inputs. A service may treat their neighbours differently too.
    pub fn reference(&self) -> Option<&Reference> {
        if self.phases.sends_odd_inputs { None } else { self.expect.reference.as_ref() }
    }

    /// The run that `expect.reference` compares with. All trials of a table of crash points have the same one.
    pub fn reference_plan(&self) -> Option<Plan> {
        let reference = self.reference()?;
        let rate = match self.input_rates().max_by_key(|rate| rate.interval()) {
            Some(rate) if rate.interval() > SLOWEST.interval() => SLOWEST,
            Some(rate) if rate.interval() > FASTEST.interval() => rate,
            _ => FASTEST,
        };
        Some(self.undisturbed(reference.inputs, rate))
    }

    fn remove_checks(&mut self) {
        self.expect = crate::Expect { always: self.expect.always.clone(), ..crate::keys::Section::blank() };
        self.original = crate::Original::default();
        for server in &mut self.servers {
            server.queries.clear();
            server.checks.clear();
        }
    }
}
