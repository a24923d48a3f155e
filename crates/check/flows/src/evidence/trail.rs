//! Selects the steps of one message: those that have its id, and those that respond to them or finish them.

use std::collections::BTreeMap;
use std::ops::Range;

use judge::service_of;
use steps::labels::Mode;
use steps::{Item, LoggedStep, Role, StepName, Stream};

use super::statement::Statement;
use crate::ids::Id;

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

impl<'a> Hop<'a> {
    pub fn role(&self) -> Role {
        self.logged.step.role
    }

    pub fn name(&self) -> &'a StepName {
        &self.logged.step.name
    }

    pub fn service(&self) -> &'static str {
        service_of(self.logged.node)
    }

    /// The pair by which the steps of two messages are compared.
    pub fn key(&self) -> (&'static str, &'a str) {
        (self.service(), self.name().as_str())
    }

    pub fn peer(&self) -> Option<trace::Name> {
        self.logged.connection.map(|(_, peer)| peer)
    }

    pub fn has_mode(&self, mode: Mode) -> bool {
        self.logged.step.mode == mode
    }

    pub fn statement(&self) -> Option<Statement> {
        Statement::of(self.name())
    }

    /// Whether the step is a request to which a response is usual.
    pub fn is_request(&self) -> bool {
        matches!(self.role(), Role::Read | Role::Write | Role::Commit)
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

    /// Selects the steps that have the id, or one of these bodies, within `window`, in nanoseconds. `relay_steps` has the indexes
    /// of further ones.
    pub fn select(
        log: &'a [LoggedStep],
        id: Id<'_>,
        bodies: &[u64],
        window: &Range<u64>,
        relay_steps: &[usize],
    ) -> Trail<'a> {
        let has_body = |item: &Item| item.body_hash.is_some_and(|hash| bodies.contains(&hash));
        let mut trail = Trail::default();
        for (index, logged) in log.iter().enumerate().skip_while(|(_, logged)| logged.at < window.start) {
            let mut items: Vec<&Item> = Vec::new();
            if logged.at < window.end {
                items.extend(logged.step.items.iter().filter(|item| id.is_in(&item.content) || has_body(item)));
            }
            let is_covering = trail.mark_covered(index, logged);
            let is_of_relay = relay_steps.contains(&index);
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
        let covered = self.hops().filter(|hop| hop.items.iter().any(|item| covers(logged, hop.logged, item)));
        let open: Vec<usize> = covered.filter(|hop| !self.has_cover_like(hop, role)).map(|hop| hop.index).collect();
        for hop in &open {
            self.0.entry(*hop).and_modify(|hop| hop.covered_by.push((role, index)));
        }
        !open.is_empty()
    }

    /// Whether a step of the same kind as one with this role has covered the hop for good.
    fn has_cover_like(&self, hop: &Hop<'_>, role: Role) -> bool {
        let same_kind = match role {
            Role::Response | Role::Error => [Role::Response, Role::Error],
            Role::Commit | Role::Rollback => [Role::Commit, Role::Rollback],
            _ => [Role::Acknowledge, Role::Reject],
        };
        hop.covered_by.iter().any(|(covering, index)| same_kind.contains(covering) && !self.is_undone(&self.0[index]))
    }

    /// An offset commit that has failed is repeated, and so is an acknowledgement that was rolled back.
    fn is_undone(&self, hop: &Hop<'_>) -> bool {
        hop.role() == Role::Acknowledge
            && (self.cover(hop, Role::Error).is_some() || self.cover(hop, Role::Rollback).is_some())
    }

    /// The hops in the order of time.
    pub fn hops(&self) -> impl DoubleEndedIterator<Item = &Hop<'a>> + Clone {
        self.0.values()
    }

    /// The hops of one service.
    pub fn hops_of(&self, service: &str) -> impl DoubleEndedIterator<Item = &Hop<'a>> {
        self.hops().filter(move |hop| hop.service() == service)
    }

    /// The hops with the same [key](Hop::key) as this one, which may be of another trail.
    pub fn hops_like(&self, other: &Hop<'_>) -> impl DoubleEndedIterator<Item = &Hop<'a>> {
        self.hops().filter(move |hop| hop.key() == other.key())
    }

    /// Whether the step with this index in the log belongs to the message.
    pub fn has_step(&self, index: usize) -> bool {
        self.0.contains_key(&index)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The first later step with this role that covers the hop.
    pub fn cover(&self, hop: &Hop<'_>, role: Role) -> Option<&Hop<'a>> {
        hop.covered_by.iter().find(|(covering, _)| *covering == role).map(|(_, index)| &self.0[index])
    }

    /// The names of the requests before the first acknowledgement. `None` without one.
    pub fn until_acknowledgement(&self) -> Option<Vec<&'a StepName>> {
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
        let commit = self.cover(write, Role::Commit);
        if is_in_transaction { commit } else { commit.or(Some(write)) }
    }

    /// The step from which the program knows that a write is permanent.
    pub fn success<'t>(&'t self, write: &'t Hop<'a>) -> Option<&'t Hop<'a>> {
        if write.role() == Role::Fact {
            return Some(write);
        }
        if self.error(write).is_some() {
            return None;
        }
        self.cover(self.commit(write)?, Role::Response)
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
