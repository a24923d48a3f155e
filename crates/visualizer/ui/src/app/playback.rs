//! Advances an open trace between frames: plays it, and follows its file while that grows.

use std::time::Duration;

use crate::app::apply;
use crate::app::session::Session;
use crate::app::story::Story;
use crate::model::LoadError;

/// A trace counts as live for this many seconds after its file last grew.
const LIVE_SECONDS: f64 = 5.0;
const POLL_INTERVAL: Duration = Duration::from_millis(200);

impl Session {
    /// Whether `odradek serve` may still be writing the trace. A simulated run has a plan, and is written at its end.
    pub fn may_be_live(&self) -> bool {
        self.follower.is_some() && self.model.header().plan.is_empty()
    }

    /// Reads the events that were appended to the file. After an error, the file is no longer followed.
    pub fn follow_file(&mut self, context: &egui::Context) -> Result<(), LoadError> {
        self.view.is_live = false;
        let Some(mut follower) = self.follower.take() else { return Ok(()) };
        let (now, end) = (context.input(|input| input.time), apply::End::of(&self.view, &self.model));
        if follower.poll(&mut self.model)? > 0 {
            self.story = Story::of(&self.model);
            self.view.focus = self.view.focus.with_default_selection(&self.model);
            end.follow(&mut self.view, &self.model);
            self.grew_at = Some(now);
        }
        self.view.is_live = self.grew_at.is_some_and(|grew_at| now - grew_at < LIVE_SECONDS);
        self.follower = Some(follower);
        context.request_repaint_after(POLL_INTERVAL);
        Ok(())
    }

    /// Advances playback by one frame. `second` is the trace beside this one.
    pub fn play(&mut self, context: &egui::Context, second: Option<&Session>) {
        let seconds = context.input(|input| f64::from(input.stable_dt));
        let story = second.map(|second| second.view.narrative(&second.model));
        apply::tick_beside(&mut self.view, &self.model, seconds, story.as_ref().map(|story| &story.pace));
        // Keep playing at the end of a growing trace.
        self.view.playing |= self.view.is_live;
        context.request_repaint();
    }
}
