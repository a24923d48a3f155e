//! Lays out all partitions or queues as a grid of cells, with a block of rows for each topic.

use std::ops::Range;

use trace::Name;

use crate::model::{Channel, ChannelState};

/// The sizes of a cell with the gap beside it, in points. The grid takes the largest with which it fits.
const PITCHES: [f32; 12] = [30.0, 24.0, 20.0, 17.0, 15.0, 13.0, 11.0, 9.0, 8.0, 7.0, 6.0, 5.0];
/// The least height of a block, which its name needs.
const NAME_HEIGHT: f32 = 13.0;
const BLOCK_GAP: f32 = 4.0;

/// The partitions of one topic, or all queues.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Block {
    /// `None` for queues.
    pub topic: Option<Name>,
    /// Indexes into the channels.
    pub channels: Range<usize>,
    pub top: f32,
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Grid {
    pub pitch: f32,
    pub blocks: Vec<Block>,
    /// The height of all blocks. It exceeds the room if even the smallest cells do not fit.
    pub height: f32,
    columns: usize,
}

impl Grid {
    pub fn new(channels: &[ChannelState], width: f32, height: f32) -> Grid {
        let topic = |it: &ChannelState| {
            if let Channel::Partition(partition) = it.channel { Some(partition.topic) } else { None }
        };
        let topics = channels.chunk_by(|one, next| topic(one) == topic(next));
        let topics = Vec::from_iter(topics.map(|all| (topic(&all[0]), all.len())));
        let [larger @ .., smallest] = PITCHES;
        let mut grids = larger.into_iter().map(|pitch| Grid::with_pitch(&topics, width, pitch));
        grids.find(|grid| grid.height <= height).unwrap_or_else(|| Grid::with_pitch(&topics, width, smallest))
    }

    fn with_pitch(topics: &[(Option<Name>, usize)], width: f32, pitch: f32) -> Grid {
        let mut grid = Grid { pitch, blocks: Vec::new(), height: 0.0, columns: ((width / pitch) as usize).max(1) };
        let mut first = 0;
        for &(topic, count) in topics {
            grid.blocks.push(Block { topic, channels: first..first + count, top: grid.height });
            grid.height += (count.div_ceil(grid.columns) as f32 * pitch).max(NAME_HEIGHT) + BLOCK_GAP;
            first += count;
        }
        grid
    }

    /// The top left corner of the cell of a block's channel.
    pub fn corner(&self, block: &Block, channel: usize) -> (f32, f32) {
        let index = channel - block.channels.start;
        ((index % self.columns) as f32 * self.pitch, block.top + (index / self.columns) as f32 * self.pitch)
    }

    /// The index of the channel whose cell is at this point.
    pub fn channel_at(&self, x: f32, y: f32) -> Option<usize> {
        let block = self.blocks.iter().rfind(|block| block.top <= y)?;
        let (column, row) = ((x / self.pitch) as usize, ((y - block.top) / self.pitch) as usize);
        let index = block.channels.start + row * self.columns + column;
        (x >= 0.0 && column < self.columns && block.channels.contains(&index)).then_some(index)
    }
}

#[cfg(test)]
mod tests {
    use trace::Partition;

    use super::*;

    #[test]
    fn three_thousand_partitions_fit_a_panel_and_each_cell_leads_to_its_own() {
        let channel = |index: i32| ChannelState {
            channel: Channel::Partition(Partition::new(["a", "b", "c"][index as usize / 1000], index % 1000)),
            leader: None,
            in_sync: 0,
            replicas: 0,
            minimum: 0,
        };
        let grid = Grid::new(&Vec::from_iter((0..3000).map(channel)), 400.0, 330.0);
        assert!(grid.height <= 330.0 && grid.blocks.len() == 3, "{grid:?}");
        for block in &grid.blocks {
            for index in block.channels.clone() {
                let (x, y) = grid.corner(block, index);
                assert_eq!(grid.channel_at(x + 1.0, y + 1.0), Some(index));
            }
        }
        assert_eq!([grid.channel_at(-1.0, 1.0), grid.channel_at(1.0, 900.0)], [None, None]);
    }
}
