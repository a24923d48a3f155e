//! Stops a process at the steps for which faults wait.
//!
//! The tracer reports a write or an output before the program executes any further code. Holding it back is therefore the same as a
//! fault just before the system call, and the program's files are never ahead of its frames and facts.

use std::cell::Cell;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::ops::ControlFlow;
use std::rc::Rc;
use std::task::Poll;
use std::time::Duration;

use plan::AtStep;
use processes::{ShortReads, is_arrival_on};
use steps::Reached;
use trace::{EventKind, Name};
use tracer::{Action, ConnectionId, Input, Output, Stream};

use super::Process;
use crate::steps::Found;

/// The time by which a stall outlasts the delay of its fault, so that the fault comes first.
const STALL_MARGIN: Duration = Duration::from_millis(1);

/// The effect of an action that may have steps.
enum Effect {
    Output(Output),
    Lines(Stream, Vec<String>),
    /// A sync has changed the disk already. A kill before it would have kept the same bytes, in the page cache.
    Nothing,
}

/// The faults that are due at one action.
pub(super) struct Interruption {
    faults: Vec<(usize, AtStep)>,
    connection: Option<(ConnectionId, Name)>,
    /// The action, if the faults fire before it.
    held: Option<(Effect, Found)>,
}

impl Process<'_> {
    /// Passes the queued inputs to the program. A fault after an arrival fires once the program has run with it.
    pub(super) async fn pass_inputs(&mut self, program: &mut tracer::Program) {
        let mut inputs = VecDeque::from(self.connections.take_inputs());
        while let Some(mut input) = inputs.pop_front() {
            if let Input::Received(id, bytes) = &mut input
                && !bytes.is_empty()
            {
                self.steps.intercept_arrival(*id, bytes);
                if bytes.is_empty() {
                    continue;
                }
                let found = self.steps.in_arrival(*id, bytes, &self.connections);
                if self.fire(self.steps.due_faults(&found, true), found.connection).await {
                    inputs.retain(|later| !is_arrival_on(*id, later));
                    continue;
                }
                _ = self.complete(Effect::Nothing, found);
            }
            let now_ns = self.host.now().as_nanos();
            for input in self.encrypt(input) {
                match self.active_short_reads() {
                    Some(short_reads) => short_reads.push(input, now_ns),
                    None => program.input(input),
                }
            }
        }
        let Some(short_reads) = &mut self.short_reads else { return };
        // A fault after an arrival needs the program to have all of it.
        let now_ns = self.host.now().as_nanos();
        let due = if self.interruptions.is_empty() { short_reads.take_next(now_ns) } else { short_reads.take_all() };
        due.into_iter().for_each(|input| program.input(input));
    }

    /// `None` during a boot too, whose steps have fixed times.
    pub(super) fn active_short_reads(&mut self) -> Option<&mut ShortReads> {
        if self.boot.is_some() { None } else { self.short_reads.as_mut() }
    }

    /// Carries out an action, unless a fault is due before it. Ends the tracer's step if any fault is due.
    pub(super) fn on_action(&mut self, action: Action) -> ControlFlow<()> {
        let action = match action {
            Action::Output(output) => Action::Output(self.decrypt(output)),
            other => other,
        };
        let (found, effect) = match action {
            Action::Output(Output::Printed(stream, bytes)) => {
                let lines = self.lines[stream as usize].push(&bytes);
                (self.steps.in_lines(&lines), Effect::Lines(stream, lines))
            }
            Action::Output(Output::Wrote(id, bytes)) if !bytes.is_empty() => {
                (self.steps.in_write(id, &bytes, &self.connections), Effect::Output(Output::Wrote(id, bytes)))
            }
            Action::Output(output) => (Found::default(), Effect::Output(output)),
            Action::Synced(file) => (self.steps.in_sync(&file), Effect::Nothing),
        };
        let faults = self.steps.due_faults(&found, true);
        if faults.is_empty() {
            return self.complete(effect, found);
        }
        self.interruptions.push(Interruption { faults, connection: found.connection, held: Some((effect, found)) });
        ControlFlow::Break(())
    }

    /// Lets an action take effect. Returns `Break` if a fault is due after it.
    fn complete(&mut self, effect: Effect, found: Found) -> ControlFlow<()> {
        match effect {
            Effect::Output(output) => self.apply(output),
            Effect::Lines(stream, lines) => lines.into_iter().for_each(|line| self.record_line(stream, line)),
            Effect::Nothing => {}
        }
        let (faults, connection) = (self.steps.due_faults(&found, false), found.connection);
        self.steps.record(found);
        if self.is_inspected() {
            return ControlFlow::Break(());
        } else if faults.is_empty() {
            return ControlFlow::Continue(());
        }
        self.interruptions.push(Interruption { faults, connection, held: None });
        ControlFlow::Break(())
    }

    /// Fires the due faults. If the process survives them, a held action then takes effect.
    pub(super) async fn interrupt(&mut self) {
        while !self.interruptions.is_empty() {
            let Interruption { faults, connection, held } = self.interruptions.remove(0);
            let is_reset = self.fire(faults, connection).await;
            if let Some((effect, found)) = held.filter(|_| !is_reset) {
                _ = self.complete(effect, found);
            }
        }
    }

    fn stall(&mut self, id: ConnectionId, duration: Duration) {
        let (host, end) = (self.host.clone(), self.host.now() + duration);
        self.connections.stall(id, Box::pin(async move { host.sleep_until(end).await }));
    }

    /// Yields to the injector, which may kill or pause this task. Returns whether a fault has reset the connection.
    async fn fire(&mut self, faults: Vec<(usize, AtStep)>, connection: Option<(ConnectionId, Name)>) -> bool {
        if faults.is_empty() {
            return false;
        }
        // The kernel sends the bytes of earlier writes, whatever happens to the process.
        poll_fn(|cx| {
            self.connections.poll(cx);
            Poll::Ready(())
        })
        .await;
        if let Some(((id, _), stall)) = connection.zip(faults.iter().filter_map(|(_, step)| step.stall).max()) {
            self.stall(id, Duration::from_nanos(stall.nanos()) + STALL_MARGIN);
        }
        let announce = |(fault_index, AtStep { name, is_before, .. })| {
            let event =
                self.host.emit(self.connections.cause(), EventKind::StepReached { step: Name::new(&name), is_before });
            let (node, peer) = (self.node.name, connection.map(|(_, peer)| peer));
            Rc::new(Reached { fault_index, event, node, peer, is_reset: Cell::new(false), stall_ns: Cell::new(None) })
        };
        let reached: Vec<Rc<Reached>> = faults.into_iter().map(announce).collect();
        reached.iter().for_each(|it| self.run.state.steps.triggers.push_reached(it.clone()));
        self.host.yield_now().await;
        if let Some(((id, _), ns)) = connection.zip(reached.iter().filter_map(|it| it.stall_ns.get()).max()) {
            self.stall(id, Duration::from_nanos(ns));
        }
        let reset = connection.filter(|_| reached.iter().any(|it| it.is_reset.get()));
        reset.inspect(|(id, _)| self.connections.reset(*id)).is_some()
    }
}
