//! Shows changes of leader: the crown on its way, and the arrow that stays.

use super::builder::Builder;
use super::content::{ChipRole, LeaderMove};
use super::geometry::{Path, point};
use super::shapes::{Crown, Tone, Wire, WireStyle};

/// The time that a crown takes to the new leader, in ns.
const TRAVEL_TIME: f32 = 1e9;
/// The part of its way that a crown has behind it at the election, so that it never marks the previous leader.
const HEAD_START: f32 = 0.2;
/// The distance from a chip's left edge to the crown's way.
const LANE: f32 = 22.0;

impl Builder<'_> {
    pub fn add_moves(&mut self) {
        self.content.moves.iter().for_each(|change| self.add_move(change));
    }

    fn add_move(&mut self, change: &LeaderMove) {
        let chips = &mut self.map.chips;
        let find = |broker| chips.iter().position(|chip| (chip.broker, chip.channel) == (broker, Some(change.channel)));
        let (Some(old), Some(new)) = (find(change.from), find(change.to)) else { return };
        if old == new || chips[new].role != ChipRole::Leader {
            return;
        }
        let (from, to) = (chips[old].crown_centre(), chips[new].crown_centre());
        let edge = chips[new].rect.left;
        let progress = self.options.time.saturating_sub(change.at) as f32 / TRAVEL_TIME;
        let is_moving = progress < 1.0 && !self.options.reduced_motion;
        if is_moving {
            let eased = progress * progress * (3.0 - 2.0 * progress);
            let at = Path::bracket(from, to, edge - LANE).along(HEAD_START + (1.0 - HEAD_START) * eased);
            chips[new].crown = Crown::Outlined;
            self.map.crowns.push((at, change.to));
        }
        if is_moving || chips[new].is_selected {
            // The arrow ends beside the flows that arrive at the same chip.
            let side = (chips[new].rect.height() * 0.3).copysign(from.y - to.y);
            self.map.wires.push(Wire {
                path: Path::bracket(point(edge - 5.0, from.y), point(edge - 5.0, to.y + side), edge - LANE),
                style: WireStyle::Move,
                tone: if is_moving { Tone::Text } else { Tone::Muted },
                width: 1.3,
                cross: None,
                nodes: None,
                name: format!("{} to {}", change.from, change.to),
                state: format!("the leader changed at {:.1} s", change.at as f64 / 1e9),
            });
        }
    }
}
