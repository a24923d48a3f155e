//! Moves a process's frames between the steps of its program, and after its exit.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use host::Time;
use tracer::Input;

use super::Process;
use crate::listeners::Listeners;

/// The time for which the frames that a program wrote before its exit may still be sent.
const LINGER: Duration = Duration::from_secs(1);

impl Process<'_> {
    /// Waits until the program has an input or its `deadline` passes, and at least until `earliest`. Returns whether the next step
    /// gets the inputs.
    pub(super) async fn wait_for_step(&mut self, earliest: Time, deadline: Option<Time>) -> bool {
        if let Some(has_inputs) = self.wait_during_boot(earliest, deadline).await {
            return has_inputs;
        }
        self.wait(deadline, true).await;
        if self.host.now() < earliest {
            self.host.sleep_until(earliest).await;
        }
        true
    }

    /// Waits for the next step of the boot, and returns whether it gets the inputs. `None` if the boot has ended.
    async fn wait_during_boot(&mut self, earliest: Time, deadline: Option<Time>) -> Option<bool> {
        let mut boot = self.boot.take()?;
        let end = Time::from_nanos(boot.end());
        self.wait(Some(deadline.map_or(end, |deadline| deadline.max(earliest).min(end))), true).await;
        if self.connections.has_inputs() || !self.listeners.arrived.is_empty() {
            boot.on_input(self.host.now().as_nanos());
        }
        let step = boot.advance(earliest.as_nanos(), deadline.map(Time::as_nanos))?;
        self.wait(Some(Time::from_nanos(step.at)), false).await;
        if step.has_inputs {
            self.connections.sort_inputs();
        }
        self.boot = Some(boot);
        Some(step.has_inputs)
    }

    /// Moves frames until the deadline passes, or with `ends_at_input` until the program has an input.
    async fn wait(&mut self, deadline: Option<Time>, ends_at_input: bool) {
        let (host, node) = (self.host, self.node);
        let mut timer = pin!(deadline.map(|deadline| host.sleep_until(deadline)));
        let mut signalled = pin!(node.signalled.notified());
        poll_fn(|cx| {
            self.connections.poll(cx);
            self.listeners.poll(cx);
            node.has_reached_broker.set(node.has_reached_broker.get() || self.connections.has_reached_broker());
            if !self.has_sigterm
                && let Some(cause) = node.sigterm()
            {
                self.has_sigterm = true;
                self.connections.add_input(node.owner.as_ref().map_or(Input::Terminate, |it| it.stop_signal()), cause);
            }
            let has_input = self.connections.has_inputs()
                || self.local.as_ref().is_some_and(|local| local.poll_inputs(cx))
                || !self.listeners.arrived.is_empty();
            let is_due = ends_at_input && has_input
                || timer.as_mut().as_pin_mut().is_some_and(|timer| timer.poll(cx).is_ready())
                || ends_at_input && signalled.as_mut().poll(cx).is_ready();
            if is_due { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }

    pub(super) async fn linger(&mut self) {
        self.listeners = Listeners::default();
        self.connections.close_all();
        let flushed = poll_fn(|cx| {
            self.connections.poll(cx);
            if self.connections.is_empty() { Poll::Ready(()) } else { Poll::Pending }
        });
        // The frames that a full connection has not taken by then are lost.
        let _ = self.host.timeout(LINGER, flushed).await;
        self.node.has_reached_broker.set(self.node.has_reached_broker.get() || self.connections.has_reached_broker());
    }
}
