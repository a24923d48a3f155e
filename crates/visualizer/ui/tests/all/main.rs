//! UI tests that drive the app with clicks and keys, without a window.

mod activemq;
mod app;
mod editor;
mod figures;
mod first_screen;
mod gallery;
mod large;
mod lessons;
mod map;
mod map_content;
mod panels;
mod queues;
mod recordings;
mod robustness;
mod runs;
mod same_figures;
mod selected;
mod start;
mod support;
mod timeline;
mod topics;
mod truth;
mod watch;
