//! Keeps a timeline's rows between frames, and shares them with the timeline of the run beside this one.

use std::sync::Arc;

use egui::{Id, Ui};

use crate::layout::View;
use crate::layout::timeline::rows::{Options, Rows};
use crate::layout::timeline::stack::{Slot, line_up};
use crate::panels::Scene;

/// The inputs of a timeline's rows. The model is identified by its address, length and time span.
type Inputs = ((usize, usize, (u64, u64)), View, Options);

/// The state of one timeline in its last frame.
#[derive(Clone)]
pub struct Memory {
    id: Id,
    /// The number of the pass in which the timeline was last painted.
    pass: u64,
    /// The left edge of the panel.
    left: f32,
    inputs: Inputs,
    pub rows: Arc<Rows>,
    /// The height of the lanes above the rows, such as that of the selected record.
    pub extra_height: f32,
}

/// A timeline, and the one of the same kind that is painted beside it.
pub struct Pair {
    kind: Id,
    own: Option<Memory>,
    pub other: Option<Memory>,
    /// Whether this timeline was not painted in the last frame.
    is_new: bool,
}

impl Pair {
    /// Recalls the timelines of this `kind` that were painted in this frame or the last.
    pub fn recall(ui: &Ui, kind: &str) -> Pair {
        let (kind, pass) = (Id::unique(("timelines", kind)), ui.ctx().cumulative_pass_nr());
        let mut all: Vec<Memory> = ui.data(|data| data.get_temp(kind)).unwrap_or_default();
        all.retain(|memory| memory.pass + 1 >= pass);
        let own = all.iter().position(|memory| memory.id == ui.scope_id()).map(|position| all.remove(position));
        Pair { kind, is_new: own.is_none(), own, other: all.pop() }
    }

    /// The names of the rows of both timelines.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.own.iter().chain(&self.other).flat_map(|memory| &memory.rows.all).map(|row| row.name.as_str())
    }

    /// The rows of this timeline, from `build` unless they are cached.
    pub fn rows(&mut self, scene: &Scene, ui: &Ui, view: View, build: impl FnOnce(&Options) -> Rows) -> Arc<Rows> {
        let (model, state) = (scene.model, scene.view);
        let options = Options {
            partition: state.focus.partition,
            queue: state.focus.queue,
            pinned: state.pinned.clone(),
            hidden: state.hidden.clone(),
            language: state.language.clone(),
            parts_at: state.parts_at,
        };
        let inputs = ((std::ptr::from_ref(model) as usize, model.len(), model.span()), view, options);
        let cached = self.own.as_ref().filter(|own| own.inputs == inputs).map(|own| Arc::clone(&own.rows));
        let rows = cached.unwrap_or_else(|| {
            // The width of the name column and the other timeline catch up in the next frame.
            ui.ctx().request_repaint();
            Arc::new(build(&inputs.2))
        });
        let (id, pass, left) = (ui.scope_id(), ui.ctx().cumulative_pass_nr(), ui.max_rect().left());
        let extra_height = self.own.as_ref().map_or(0.0, |own| own.extra_height);
        self.own = Some(Memory { id, pass, left, inputs, rows: Arc::clone(&rows), extra_height });
        rows
    }

    /// Lines `rows` up with those of the other timeline.
    pub fn slots<'a>(&'a self, rows: &'a Rows) -> Vec<Slot<'a>> {
        match self.own.as_ref().zip(self.other.as_ref()) {
            Some((own, other)) if other.left < own.left => line_up([&other.rows.all, &rows.all], 1),
            Some((_, other)) => line_up([&rows.all, &other.rows.all], 0),
            None => line_up([&rows.all, &[]], 0),
        }
    }

    /// Saves this timeline for the next frame and for the other timeline.
    pub fn store(self, ui: &Ui, extra_height: f32) {
        if self.is_new || self.own.as_ref().is_some_and(|own| own.extra_height != extra_height) {
            ui.ctx().request_repaint();
        }
        let own = self.own.map(|own| Memory { extra_height, ..own });
        let all: Vec<Memory> = self.other.into_iter().chain(own).collect();
        ui.data_mut(|data| data.insert_temp(self.kind, all));
    }
}
