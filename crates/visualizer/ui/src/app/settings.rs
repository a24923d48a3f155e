//! The settings that persist between starts.

use std::collections::BTreeMap;
use std::path::PathBuf;

use egui_tiles::Tree;

use crate::app::layouts::{Pane, Preset};
use crate::theme::Theme;

/// The UI zoom levels in percent, which Ctrl with + and - steps through.
pub const ZOOMS: [u16; 8] = [80, 90, 100, 110, 125, 150, 175, 200];

/// The settings saved in the system's settings folder.
#[derive(Clone, serde::Serialize, serde::Deserialize)]
#[serde(default)]
pub struct Settings {
    /// The chosen colour scheme.
    pub theme: Theme,
    /// The layout that the user chose last. Versions without Watch saved theirs as `preset`, which is ignored.
    #[serde(rename = "layout")]
    pub preset: Preset,
    /// The panel arrangement of each preset, as the user left it. Versions with other panels saved theirs as `layouts`.
    #[serde(rename = "arrangements")]
    pub layouts: BTreeMap<Preset, Tree<Pane>>,
    /// Whether the user has started the tour.
    pub tour_seen: bool,
    /// The UI zoom in percent, one of [`ZOOMS`].
    pub zoom: u16,
    /// The language of scenarios' notes.
    pub language: String,
    /// Whether animations are off: messages do not move between events, and nothing fades.
    pub reduced_motion: bool,
    /// Recently opened traces, newest first.
    pub recent: Vec<PathBuf>,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            theme: Theme::default(),
            preset: Preset::default(),
            layouts: BTreeMap::new(),
            tour_seen: false,
            zoom: 100,
            language: "en".into(),
            reduced_motion: false,
            recent: Vec::new(),
        }
    }
}

/// Returns the zoom level `steps` away from `zoom`. 0 steps resets to 100 %.
pub(super) fn step_zoom(zoom: u16, steps: i8) -> u16 {
    let at = ZOOMS.iter().position(|step| *step >= zoom).unwrap_or(ZOOMS.len() - 1);
    match steps {
        0 => 100,
        steps => ZOOMS[at.saturating_add_signed(steps.into()).min(ZOOMS.len() - 1)],
    }
}
