//! Selects the steps of one message: those that have its id, and those that respond to them or finish them.

use std::collections::BTreeMap;
use std::ops::Range;

use judge::service_of;
use steps::labels::Mode;
use steps::{Item, LoggedStep, Role, Stream};

use super::outbox::relay_steps;
use super::words::{Id, Statement};

/// A step of a message.
pub struct Hop<'a> {
    /// The step's index in the log.
    pub index: usize,
    pub logged: &'a LoggedStep,
    /// The step's items that belong to the message.
    pub items: Vec<&'a Item>,
    /// Whether the step is a relay's request on an outbox, which belongs to the message only by its position.
    pub is_of_relay: bool,
    /// Whether the step lacks the id, and belongs to the message by its cause.
    pub is_inferred: bool,
    /// The later steps that cover the items, with their roles.
    covered_by: Vec<(Role, usize)>,
}

impl Hop<'_> {
    pub fn role(&self) -> Role {
        self.logged.step.role
    }

    pub fn name(&self) -> &str {
        &self.logged.step.name
    }

    pub fn service(&self) -> &'static str {
        service_of(self.logged.node)
    }

    /// The pair by which the steps of two messages are compared.
    pub fn key(&self) -> (&'static str, &str) {
        (self.service(), self.name())
    }

    pub fn peer(&self) -> Option<trace::Name> {
        self.logged.connection.map(|(_, peer)| peer)
    }

    pub fn has_mode(&self, mode: Mode) -> bool {
        self.logged.step.mode == mode
    }

    pub fn statement(&self) -> Option<Statement> {
        Statement::of(&self.logged.step)
    }
}

/// The steps of one message, by their indexes in the log.
#[derive(Default)]
pub struct Trail<'a>(BTreeMap<usize, Hop<'a>>);

/// Limits the time for an id that very many steps have.
const MAX_HOPS: usize = 500;

impl<'a> Trail<'a> {
    /// Whether later steps with the id may be missing.
    pub fn is_cut_off(&self) -> bool {
        self.0.len() >= MAX_HOPS
    }

    /// Follows a message from the steps that have its id, or one of these bodies, within `window`, in nanoseconds.
    pub fn follow(log: &'a [LoggedStep], id: Id<'_>, bodies: &[u64], window: Range<u64>) -> Trail<'a> {
        let trail = Trail::select(log, id, bodies, &window, &[]);
        let relay_steps = relay_steps(log, &trail, id.text);
        if relay_steps.is_empty() { trail } else { Trail::select(log, id, bodies, &window, &relay_steps) }
    }

    fn select(
        log: &'a [LoggedStep],
        id: Id<'_>,
        bodies: &[u64],
        window: &Range<u64>,
        relay_steps: &[usize],
    ) -> Trail<'a> {
        let mut trail = Trail::default();
        for (index, logged) in log.iter().enumerate().skip_while(|(_, logged)| logged.at < window.start) {
            let has_body = |item: &Item| item.body_hash.is_some_and(|hash| bodies.contains(&hash));
            let has_id = |item: &&Item| logged.at < window.end && (id.is_in(&item.content) || has_body(item));
            let mut items: Vec<&Item> = logged.step.items.iter().filter(has_id).collect();
            let (is_covering, is_of_relay) = (trail.mark_covered(index, logged), relay_steps.contains(&index));
            let is_inferred = items.iter().any(|item| has_body(item));
            if items.is_empty() {
                if !is_covering && !is_of_relay {
                    continue;
                }
                items = logged.step.items.iter().collect();
            }
            trail.0.insert(index, Hop { index, logged, items, is_of_relay, is_inferred, covered_by: Vec::new() });
            if trail.is_cut_off() {
                break;
            }
        }
        trail
    }

    /// Notes the hops that this step is the first of its kind to cover. Returns whether there are any.
    fn mark_covered(&mut self, index: usize, logged: &LoggedStep) -> bool {
        if logged.step.covers.is_empty() {
            return false;
        }
        let role = logged.step.role;
        let same_kind: &[Role] = match role {
            Role::Response | Role::Error => &[Role::Response, Role::Error],
            Role::Commit | Role::Rollback => &[Role::Commit, Role::Rollback],
            _ => &[Role::Acknowledge, Role::Reject],
        };
        let is_covered = |hop: &&Hop| hop.items.iter().any(|item| covers(logged, hop.logged, item));
        // An offset commit that has failed is repeated, and so is an acknowledgement that was rolled back.
        let is_undone =
            |by: &usize| [Role::Error, Role::Rollback].iter().any(|it| self.cover(&self.0[by], *it).is_some());
        let has_ended =
            |(role, by): &(Role, usize)| same_kind.contains(role) && (*role != Role::Acknowledge || !is_undone(by));
        let open = self.hops().filter(is_covered).filter(|hop| !hop.covered_by.iter().any(has_ended));
        let open: Vec<usize> = open.map(|hop| hop.index).collect();
        for hop in &open {
            self.0.entry(*hop).and_modify(|hop| hop.covered_by.push((role, index)));
        }
        !open.is_empty()
    }

    /// The hops in the order of time.
    pub fn hops(&self) -> impl DoubleEndedIterator<Item = &Hop<'a>> + Clone {
        self.0.values()
    }

    /// The first later step with this role that covers the hop.
    pub fn cover(&self, hop: &Hop<'_>, role: Role) -> Option<&Hop<'a>> {
        hop.covered_by.iter().find(|(it, _)| *it == role).map(|(_, index)| &self.0[index])
    }

    /// The names of the requests before the first acknowledgement. `None` without one.
    pub fn until_acknowledgement(&self) -> Option<Vec<&str>> {
        let end = self.hops().position(|hop| hop.role() == Role::Acknowledge)?;
        Some(self.hops().take(end).filter(|hop| !hop.role().is_response()).map(|hop| hop.name()).collect())
    }

    /// Whether a request lacks the response that it should have.
    pub fn is_unanswered(&self, request: &Hop<'_>) -> bool {
        !request.items.is_empty()
            && !request.has_mode(Mode::WithoutConfirms)
            && [Role::Response, Role::Error, Role::Commit].iter().all(|role| self.cover(request, *role).is_none())
    }

    /// The request that makes a write permanent: the commit of its transaction, or else the write itself.
    pub fn commit<'t>(&'t self, write: &'t Hop<'a>) -> Option<&'t Hop<'a>> {
        let is_in_transaction = write.has_mode(Mode::InTransaction) || self.cover(write, Role::Rollback).is_some();
        self.cover(write, Role::Commit).or((!is_in_transaction).then_some(write))
    }

    /// The step from which the program knows that a write is permanent.
    pub fn success<'t>(&'t self, write: &'t Hop<'a>) -> Option<&'t Hop<'a>> {
        match write.role() {
            Role::Fact => Some(write),
            _ => self.cover(self.commit(write)?, Role::Response).filter(|_| self.error(write).is_none()),
        }
    }

    /// The error in response to a write or to its commit.
    pub fn error<'t>(&'t self, write: &'t Hop<'a>) -> Option<&'t Hop<'a>> {
        self.cover(write, Role::Error).or_else(|| self.cover(self.commit(write)?, Role::Error))
    }

    /// Whether a write has succeeded, or lacks only its response.
    pub fn may_be_permanent(&self, write: &Hop<'a>) -> bool {
        self.commit(write).is_some() && self.error(write).is_none()
    }
}

/// Whether a step covers an item of an earlier one.
pub fn covers(later: &LoggedStep, earlier: &LoggedStep, item: &Item) -> bool {
    later.process == earlier.process
        && (matches!(item.stream, Stream::Process(_)) || later.connection == earlier.connection)
        && later.step.covers.iter().any(|cover| cover.stream == item.stream && cover.indexes.contains(&item.index))
}
