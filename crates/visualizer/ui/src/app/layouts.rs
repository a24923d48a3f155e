//! Saved arrangements of the panels.

use egui_tiles::{Container, Linear, LinearDir, Tile, TileId, Tiles, Tree};

use crate::model::Model;

/// A panel.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, serde::Serialize, serde::Deserialize)]
pub enum Pane {
    /// The lists of violations, faults, nodes and topics.
    Outline,
    /// The run's harm with its cause and steps, the selection, and the totals.
    Explanation,
    /// A cell for each partition or queue.
    Grid,
    /// Lag, throughput, waits and counts over time.
    Charts,
    /// The replicas of one partition, or the table of queues.
    Logs,
    /// The lanes over time.
    Timeline,
    /// The list of events.
    Events,
    /// The run's verdict and totals.
    Result,
    /// The focused event with its changes and causes.
    Inspector,
    /// The lines that programs printed.
    Output,
    /// Producers, brokers and consumers, with the flows between them.
    Map,
    /// The run's story and notes, as a list.
    Story,
    /// The lanes of faults, services and leaders.
    Overview,
    /// The sequence diagrams of the messages that violate flows.
    Journey,
    /// The partitions or queues as rows of records, with their readers.
    Topics,
}

impl Pane {
    /// The title in the panel's heading.
    pub fn title(self) -> &'static str {
        match self {
            Pane::Outline => "Outline",
            Pane::Explanation => "Explanation",
            Pane::Grid => "Partitions",
            Pane::Charts => "Charts",
            Pane::Logs => "Replica logs",
            Pane::Timeline => "Timeline",
            Pane::Events => "Events",
            Pane::Result => "Result",
            Pane::Inspector => "Inspector",
            Pane::Output => "Output",
            Pane::Map => "Map",
            Pane::Story => "Story",
            Pane::Overview => "Timeline",
            Pane::Journey => "Journey",
            Pane::Topics => "Topics",
        }
    }

    /// The title while `model` is open.
    pub(crate) fn title_for(self, model: &Model) -> &'static str {
        match self {
            Pane::Logs => model.texts().contents_pane,
            Pane::Topics => model.texts().records_pane,
            Pane::Grid => model.terms().queues,
            _ => self.title(),
        }
    }
}

/// A saved arrangement.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, serde::Serialize, serde::Deserialize)]
pub enum Preset {
    /// The explanation, the map, the logs and the time. Shown as "Investigate".
    Triage,
    /// Gives the replica logs the full width.
    Log,
    /// Shows the output of programs below the timeline.
    Output,
    /// The map, the story, the selected partition and a short timeline, for watching a run.
    #[default]
    Watch,
    /// Shows the journeys of the messages that violate flows.
    Journey,
    /// Shows the records and their readers beside the map.
    Topics,
    /// Shows the grid of all partitions or queues, and the charts.
    Health,
    /// Shows every event with its causes, and all lanes.
    Events,
}

impl Preset {
    /// The presets in the toolbar, in the order of their number keys.
    pub const ALL: [Preset; 2] = [Preset::Watch, Preset::Triage];

    /// The presets for `model`, in the order of their number keys.
    pub(crate) fn all_for(model: &Model) -> impl Iterator<Item = Preset> + use<> {
        let optional =
            [model.has_programs().then_some(Preset::Output), model.has_journeys().then_some(Preset::Journey)];
        Preset::ALL.into_iter().chain([Preset::Log]).chain(optional.into_iter().flatten()).chain([
            Preset::Topics,
            Preset::Health,
            Preset::Events,
        ])
    }

    /// The number key that selects the preset.
    pub(crate) fn key(self) -> u8 {
        match self {
            Preset::Watch => 1,
            Preset::Triage => 2,
            Preset::Log => 3,
            Preset::Output => 4,
            Preset::Journey => 5,
            Preset::Topics => 6,
            Preset::Health => 7,
            Preset::Events => 8,
        }
    }

    /// Whether the preset shows a run as it plays, and not its single events.
    pub(crate) fn is_for_watching(self) -> bool {
        matches!(self, Preset::Watch | Preset::Topics | Preset::Health)
    }

    /// Whether the preset shows single events.
    pub(crate) fn is_for_events(self) -> bool {
        matches!(self, Preset::Events | Preset::Log | Preset::Output)
    }

    /// This preset, or the default one if `model` does not have it.
    pub(crate) fn or_default_for(self, model: &Model) -> Preset {
        Preset::all_for(model).find(|preset| *preset == self).unwrap_or_default()
    }

    /// The display name.
    pub fn name(self) -> &'static str {
        match self {
            Preset::Triage => "Investigate",
            Preset::Log => "Log",
            Preset::Output => "Output",
            Preset::Watch => "Watch",
            Preset::Journey => "Journey",
            Preset::Topics => "Topics",
            Preset::Health => "Health",
            Preset::Events => "Events",
        }
    }

    /// The display name while `model` is open.
    pub(crate) fn name_for(self, model: &Model) -> &'static str {
        match self {
            Preset::Log => model.texts().contents_layout,
            Preset::Topics => model.texts().records_pane,
            _ => self.name(),
        }
    }

    /// Builds the default arrangement.
    pub fn tree(self) -> Tree<Pane> {
        let mut tiles = Tiles::default();
        let root = match self {
            Preset::Triage => {
                let [explanation, map, logs, timeline] =
                    [Pane::Explanation, Pane::Map, Pane::Logs, Pane::Overview].map(|pane| tiles.insert_pane(pane));
                let bottom = row(&mut tiles, &[(timeline, 0.5), (logs, 0.5)]);
                let right = column(&mut tiles, &[(map, 0.59), (bottom, 0.41)]);
                row(&mut tiles, &[(explanation, 0.29), (right, 0.71)])
            }
            Preset::Health => {
                let [map, grid, charts, logs] =
                    [Pane::Map, Pane::Grid, Pane::Charts, Pane::Logs].map(|pane| tiles.insert_pane(pane));
                let top = row(&mut tiles, &[(map, 0.68), (grid, 0.32)]);
                let bottom = row(&mut tiles, &[(charts, 0.68), (logs, 0.32)]);
                column(&mut tiles, &[(top, 0.56), (bottom, 0.44)])
            }
            Preset::Events => {
                let outline = tiles.insert_pane(Pane::Outline);
                let logs = tiles.insert_pane(Pane::Logs);
                let inspector = tiles.insert_pane(Pane::Inspector);
                let timeline = tiles.insert_pane(Pane::Timeline);
                let events = tiles.insert_pane(Pane::Events);
                let result = tiles.insert_pane(Pane::Result);
                let left = column(&mut tiles, &[(result, 0.33), (inspector, 0.67)]);
                let centre = column(&mut tiles, &[(logs, 0.45), (timeline, 0.55)]);
                let right = column(&mut tiles, &[(outline, 0.58), (events, 0.42)]);
                row(&mut tiles, &[(left, 0.29), (centre, 0.48), (right, 0.23)])
            }
            Preset::Log => {
                let logs = tiles.insert_pane(Pane::Logs);
                let timeline = tiles.insert_pane(Pane::Timeline);
                let inspector = tiles.insert_pane(Pane::Inspector);
                let events = tiles.insert_pane(Pane::Events);
                let left = column(&mut tiles, &[(timeline, 0.55), (events, 0.45)]);
                let below = row(&mut tiles, &[(left, 0.62), (inspector, 0.38)]);
                column(&mut tiles, &[(logs, 0.45), (below, 0.55)])
            }
            Preset::Watch => {
                let [map, story, logs, timeline] =
                    [Pane::Map, Pane::Story, Pane::Logs, Pane::Overview].map(|pane| tiles.insert_pane(pane));
                let top = row(&mut tiles, &[(map, 0.68), (story, 0.32)]);
                let bottom = row(&mut tiles, &[(timeline, 0.68), (logs, 0.32)]);
                column(&mut tiles, &[(top, 0.69), (bottom, 0.31)])
            }
            Preset::Topics => {
                let [topics, map, timeline, story] =
                    [Pane::Topics, Pane::Map, Pane::Overview, Pane::Story].map(|pane| tiles.insert_pane(pane));
                let top = row(&mut tiles, &[(topics, 0.56), (map, 0.44)]);
                let bottom = row(&mut tiles, &[(timeline, 0.56), (story, 0.44)]);
                column(&mut tiles, &[(top, 0.72), (bottom, 0.28)])
            }
            Preset::Journey => {
                let [journey, result, map, timeline] =
                    [Pane::Journey, Pane::Result, Pane::Map, Pane::Overview].map(|pane| tiles.insert_pane(pane));
                let right = column(&mut tiles, &[(result, 0.29), (map, 0.43), (timeline, 0.28)]);
                row(&mut tiles, &[(journey, 0.62), (right, 0.38)])
            }
            Preset::Output => {
                let [timeline, output, result, inspector] =
                    [Pane::Timeline, Pane::Output, Pane::Result, Pane::Inspector].map(|pane| tiles.insert_pane(pane));
                let left = column(&mut tiles, &[(timeline, 0.45), (output, 0.55)]);
                let right = column(&mut tiles, &[(result, 0.45), (inspector, 0.55)]);
                row(&mut tiles, &[(left, 0.7), (right, 0.3)])
            }
        };
        Tree::new(egui::Id::unique(("layout", self.name())), root, tiles)
    }
}

/// The panels of an arrangement, from the top left.
pub(super) fn panes_of(tree: &Tree<Pane>) -> Vec<Pane> {
    let (mut panes, mut open) = (Vec::new(), Vec::from_iter(tree.root()));
    while let Some(id) = open.pop() {
        match tree.tiles.get(id) {
            Some(Tile::Pane(pane)) => panes.push(*pane),
            Some(Tile::Container(container)) => open.extend(Vec::from_iter(container.children()).into_iter().rev()),
            None => {}
        }
    }
    panes
}

fn row(tiles: &mut Tiles<Pane>, children: &[(TileId, f32)]) -> TileId {
    linear(tiles, LinearDir::Horizontal, children)
}

fn column(tiles: &mut Tiles<Pane>, children: &[(TileId, f32)]) -> TileId {
    linear(tiles, LinearDir::Vertical, children)
}

fn linear(tiles: &mut Tiles<Pane>, direction: LinearDir, children: &[(TileId, f32)]) -> TileId {
    let mut container = Linear::new(direction, children.iter().map(|(id, _)| *id).collect());
    for (id, share) in children {
        container.shares.set_share(*id, *share);
    }
    tiles.insert_new(Tile::Container(Container::Linear(container)))
}
