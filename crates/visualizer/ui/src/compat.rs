//! Deprecated names of renamed items, kept so that existing programs compile.

use std::path::{Path, PathBuf};

use trace::Partition;

use crate::app::App;
use crate::app::command::Command;
use crate::layout::{FateLabel, Health, TransactionBlock, WaitBar, describe_fates, describe_waits};
use crate::model::{
    Class, Divergence, Life, LifeEvent, MAX_RECORDS, Model, RecordId, RecordSearch, Records, Wait, first_divergence,
};
use crate::panels::Scene;
use crate::run::{FinishedRun, RunOptions, Running, Scenarios};

/// Deprecated name of [`RunOptions`].
#[deprecated(since = "0.3.0", note = "renamed to `RunOptions`")]
pub type Wish = RunOptions;

/// Deprecated name of [`FinishedRun`].
#[deprecated(since = "0.3.0", note = "renamed to `FinishedRun`")]
pub type Ran = FinishedRun;

/// Deprecated name of [`Divergence`].
#[deprecated(since = "0.3.0", note = "renamed to `Divergence`")]
pub type Parting = Divergence;

/// Deprecated name of [`LifeEvent`].
#[deprecated(since = "0.3.0", note = "renamed to `LifeEvent`")]
pub type Happened = LifeEvent;

/// Deprecated name of [`FateLabel`].
#[deprecated(since = "0.3.0", note = "renamed to `FateLabel`")]
pub type FateWords = FateLabel;

/// Deprecated name of [`MAX_RECORDS`].
#[deprecated(since = "0.3.0", note = "renamed to `MAX_RECORDS`")]
pub const MOST_RECORDS: usize = MAX_RECORDS;

/// Deprecated name of [`first_divergence`].
#[deprecated(since = "0.3.0", note = "renamed to `first_divergence`")]
pub fn parting(left: &Model, right: &Model) -> Option<Divergence> {
    first_divergence(left, right)
}

/// Deprecated name of [`describe_fates`].
#[deprecated(since = "0.3.0", note = "renamed to `describe_fates`")]
pub fn fate_words(life: &Life) -> Vec<FateLabel> {
    describe_fates(life)
}

/// Deprecated name of [`describe_waits`].
#[deprecated(since = "0.3.0", note = "renamed to `describe_waits`")]
pub fn wait_words(waits: &[Wait]) -> String {
    describe_waits(waits)
}

pub mod beside {
    use super::{Command, Divergence, Model, Scene};
    use crate::panels::beside::first_difference;

    /// Deprecated name of [`first_difference`].
    #[deprecated(since = "0.3.0", note = "renamed to `first_difference`")]
    pub fn parting(
        scene: &Scene,
        other: &Model,
        divergence: Option<&Divergence>,
        ui: &mut egui::Ui,
        commands: &mut Vec<Command>,
    ) {
        first_difference(scene, other, divergence, ui, commands);
    }
}

impl App {
    /// Deprecated name of [`App::set_trace_path`].
    #[deprecated(since = "0.3.0", note = "renamed to `set_trace_path`")]
    pub fn lies_at(&mut self, path: &Path) {
        self.set_trace_path(path);
    }
}

impl Class {
    /// Deprecated name of [`Class::index`].
    #[deprecated(since = "0.3.0", note = "renamed to `index`")]
    pub fn place(self) -> usize {
        self.index()
    }
}

impl Health {
    /// Deprecated name of [`Health::labels`].
    #[deprecated(since = "0.3.0", note = "renamed to `labels`")]
    pub fn words(&self) -> [String; 2] {
        self.labels()
    }
}

impl LifeEvent {
    /// Deprecated name of [`LifeEvent::describe`].
    #[deprecated(since = "0.3.0", note = "renamed to `describe`")]
    pub fn words(self) -> String {
        self.describe()
    }
}

impl RecordSearch {
    /// Deprecated name of [`RecordSearch::advance`].
    #[deprecated(since = "0.3.0", note = "renamed to `advance`")]
    pub fn go_on(&mut self, model: &Model) -> bool {
        self.advance(model)
    }
}

impl Records {
    /// Deprecated name of [`Records::locations`].
    #[deprecated(since = "0.3.0", note = "renamed to `locations`")]
    pub fn places(&self, model: &Model, record: RecordId) -> Vec<(Partition, i64, i32)> {
        self.locations(model, record)
    }
}

impl Running {
    /// Deprecated name of [`Running::last_message`].
    #[deprecated(since = "0.3.0", note = "renamed to `last_message`")]
    pub fn said(&self) -> Option<&str> {
        self.last_message()
    }
}

impl Scenarios {
    /// Deprecated name of [`Scenarios::fetch`].
    #[deprecated(since = "0.3.0", note = "renamed to `fetch`")]
    pub fn ask(program: PathBuf) -> Scenarios {
        Scenarios::fetch(program)
    }
}

impl TransactionBlock {
    /// Deprecated name of [`TransactionBlock::label`].
    #[deprecated(since = "0.3.0", note = "renamed to `label`")]
    pub fn words(&self) -> String {
        self.label()
    }
}

impl WaitBar {
    /// Deprecated name of [`WaitBar::label`].
    #[deprecated(since = "0.3.0", note = "renamed to `label`")]
    pub fn words(&self) -> String {
        self.label()
    }
}
