//! Records the questions that a program has for its caller during a step, with their answers.

use std::cell::{Cell, RefCell};
use std::path::PathBuf;
use std::rc::Rc;

use serde::{Deserialize, Serialize};

use crate::{Action, Device, Watcher};

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub enum Question {
    /// Whether the watcher ends the step after an action.
    Action(Action),
    SyncTime(u64),
    IsStalled,
    IsFull,
    HasFailed,
    HasFailedAt(Option<PathBuf>),
    /// Needs no answer. The originals that were copied, which the watcher may ask about.
    Copied(Vec<PathBuf>),
}

impl Question {
    pub fn ask(&self, device: &dyn Device, watcher: &mut Option<Watcher<'_>>) -> u64 {
        match self {
            Question::Action(action) => watcher.as_mut().is_some_and(|it| it(action.clone()).is_break()).into(),
            Question::SyncTime(bytes) => device.sync_time(*bytes),
            Question::IsStalled => device.is_stalled().into(),
            Question::IsFull => device.is_full().into(),
            Question::HasFailed => device.has_failed().into(),
            Question::HasFailedAt(path) => device.has_failed_at(&|| path.clone()).into(),
            Question::Copied(_) => 0,
        }
    }
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Exchange {
    pub question: Question,
    pub answer: u64,
}

/// The questions of one request. The caller has answered the first ones already, and must not get them again.
pub struct Dialogue {
    device: Rc<dyn Device>,
    answered: Vec<Exchange>,
    /// Whether the caller expects no further questions.
    is_complete: bool,
    exchanges: RefCell<Vec<Exchange>>,
    differs: Cell<bool>,
}

impl Dialogue {
    pub fn new(device: Rc<dyn Device>, answered: Vec<Exchange>, is_complete: bool) -> Dialogue {
        Dialogue { device, answered, is_complete, exchanges: RefCell::default(), differs: Cell::new(false) }
    }

    pub fn ask(&self, question: Question, watcher: &mut Option<Watcher<'_>>) -> u64 {
        let earlier = self.answered.get(self.exchanges.borrow().len());
        self.differs.set(self.differs.get() || earlier.map_or(self.is_complete, |it| it.question != question));
        let answer = match earlier {
            _ if self.differs.get() => 0,
            Some(exchange) => exchange.answer,
            None => question.ask(&*self.device, watcher),
        };
        self.exchanges.borrow_mut().push(Exchange { question, answer });
        answer
    }

    /// Returns all exchanges, or `None` if they do not begin with the answered ones.
    pub fn finish(&self) -> Option<Vec<Exchange>> {
        Some(self.exchanges.take()).filter(|all| !self.differs.get() && all.len() >= self.answered.len())
    }
}

impl Device for Dialogue {
    fn sync_time(&self, bytes: u64) -> u64 {
        self.ask(Question::SyncTime(bytes), &mut None)
    }

    fn is_stalled(&self) -> bool {
        self.ask(Question::IsStalled, &mut None) == 1
    }

    fn is_full(&self) -> bool {
        self.ask(Question::IsFull, &mut None) == 1
    }

    fn has_failed(&self) -> bool {
        self.ask(Question::HasFailed, &mut None) == 1
    }

    fn has_failed_at(&self, path: &dyn Fn() -> Option<PathBuf>) -> bool {
        self.ask(Question::HasFailedAt(path()), &mut None) == 1
    }
}
