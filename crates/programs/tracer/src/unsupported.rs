//! Provides the crate's interface on systems that cannot run programs.

use std::convert::Infallible;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::{AttributeTable, Clock, ConnectionId, ContainerProcess, Error, Input, Options, Output, SocketReport, Step};

/// Tapes and checkpoints, of which this system has none.
#[derive(Clone)]
pub struct Cache;

#[allow(missing_docs)]
impl Cache {
    pub fn new(_: &Path, _: u64) -> Cache {
        Cache
    }

    pub fn take_usage(&self) -> crate::CacheUsage {
        crate::CacheUsage::default()
    }
}

/// The files of one machine. This system cannot create an overlay, so only `new` can be called.
#[derive(Clone)]
pub struct Overlay(Infallible);

#[allow(missing_docs)]
impl Overlay {
    pub fn new(_: &Path, _: &Path, _: impl Fn(&Path, bool) -> bool + 'static) -> io::Result<Overlay> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub fn of_container(
        _: &Path,
        _: Arc<AttributeTable>,
        _: &Path,
        _: impl Fn(&Path, bool) -> bool + 'static,
    ) -> io::Result<Overlay> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub fn add_folder(&self, _: &Path) -> io::Result<PathBuf> {
        match self.0 {}
    }

    pub fn add_container_volume(&self, _: &Path) -> io::Result<()> {
        match self.0 {}
    }

    pub fn bind(&self, _: &Path, _: &Path, _: [u32; 2]) -> io::Result<()> {
        match self.0 {}
    }

    pub fn restart_container(&self) -> io::Result<()> {
        match self.0 {}
    }

    pub fn replace_container(&self) -> io::Result<()> {
        match self.0 {}
    }

    pub fn commit(&self, _: &Path) -> io::Result<AttributeTable> {
        match self.0 {}
    }

    pub fn with_cache(self, _: Cache) -> Overlay {
        self
    }

    pub fn set_recording(&self, _: bool) {
        match self.0 {}
    }

    pub fn keep_private(&self, _: &Path) -> io::Result<()> {
        match self.0 {}
    }

    pub fn share(&self, _: &[PathBuf]) -> io::Result<()> {
        match self.0 {}
    }

    pub fn add_volume(&self, _: &Path, _: Option<&Path>) -> io::Result<()> {
        match self.0 {}
    }

    pub fn translate_files(&self, _: impl Fn(&Path) -> Option<Vec<u8>> + 'static) {
        match self.0 {}
    }

    pub fn show_at(&self, _: &Path, _: &Path) {
        match self.0 {}
    }

    pub fn take_accesses(&self) -> Vec<(PathBuf, crate::Access)> {
        match self.0 {}
    }

    pub fn redirect(&self, _: &Path, _: &Path, _: &[PathBuf]) {
        match self.0 {}
    }

    pub fn omit_from_listings(&self, _: &Path) {
        match self.0 {}
    }

    pub fn is_private(&self, _: &Path) -> bool {
        match self.0 {}
    }

    pub fn has_copied(&self, _: &Path) -> bool {
        match self.0 {}
    }

    pub fn import_image(&self, _: &Path, _: &str) -> io::Result<()> {
        match self.0 {}
    }

    pub fn export_image(&self, _: &str, _: &Path) -> io::Result<()> {
        match self.0 {}
    }

    pub fn set_device(&self, _: std::rc::Rc<dyn crate::Device>) {
        match self.0 {}
    }

    pub fn mount(&self, _: &str, _: &Overlay, _: std::rc::Rc<dyn crate::FileServer>) -> io::Result<()> {
        match self.0 {}
    }

    pub fn mapped_files(&self) -> Vec<PathBuf> {
        match self.0 {}
    }

    pub fn lose_power(&self, _: u64, _: crate::Keep) -> io::Result<crate::Losses> {
        match self.0 {}
    }

    pub fn replace_disk(&self) -> io::Result<()> {
        match self.0 {}
    }

    pub fn find_files(&self, _: &Path, _: &dyn Fn(&str) -> bool) -> io::Result<Vec<PathBuf>> {
        match self.0 {}
    }

    pub fn take_modified(&self) -> Vec<u64> {
        match self.0 {}
    }

    pub fn working_directory(&self) -> io::Result<PathBuf> {
        match self.0 {}
    }
}

/// A running program. This system cannot start one.
pub struct Program(Infallible);

impl Program {
    /// Refuses to start a program.
    ///
    /// # Errors
    /// Always [`Error::Unsupported`].
    pub fn start(_: &Options) -> Result<Program, Error> {
        Err(Error::Unsupported)
    }

    /// Cannot be called, because no overlay exists.
    ///
    /// # Errors
    /// None.
    pub fn start_in(_: &Options, overlay: &Overlay) -> Result<Program, Error> {
        match overlay.0 {}
    }

    /// Cannot be called, because no overlay exists.
    ///
    /// # Errors
    /// None.
    pub fn start_as_ordinary_user(_: &Options, overlay: &Overlay) -> Result<Program, Error> {
        match overlay.0 {}
    }

    /// Cannot be called, because no overlay exists.
    ///
    /// # Errors
    /// None.
    pub fn start_in_container(_: &Options, overlay: &Overlay, _: &ContainerProcess) -> Result<Program, Error> {
        match overlay.0 {}
    }

    /// Cannot be called, because no program exists.
    pub fn sync_files(&mut self) {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    pub fn input(&mut self, _: Input) {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    pub fn connect_from(&mut self, _: &str, _: u16) -> Option<ConnectionId> {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    pub fn report_sockets(&mut self) -> SocketReport {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    pub fn take_unseeded_files(&mut self) -> Vec<PathBuf> {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    pub fn into_stacks(self, _is_at_action: bool) -> Vec<crate::StackDump> {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    pub fn take_unsignalled_child(&mut self) -> Option<String> {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    pub fn take_outputs(&mut self) -> Vec<Output> {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    ///
    /// # Errors
    /// None.
    pub fn run(&mut self, _: Clock) -> Result<Step, Error> {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    ///
    /// # Errors
    /// None.
    pub fn run_watched(&mut self, _: Clock, _: crate::Watcher<'_>) -> Result<Step, Error> {
        match self.0 {}
    }
}
