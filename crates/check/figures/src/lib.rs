//! Computes the figures, the story and the colours that the terminal, the HTML report and the desktop app show, so that they agree.

pub mod colours;
pub mod journey;
pub mod kafka;
pub mod outcome;
pub mod remedy;
pub mod review;
pub mod story;
pub mod table;
pub mod text;
pub mod way;
