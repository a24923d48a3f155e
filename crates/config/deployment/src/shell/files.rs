//! The files that a script uses.

use super::Budget;
use crate::Message;
use crate::shell::text::Text;

/// The files of a container. By default only scripts are known, and changes are not followed.
pub(crate) trait Files {
    /// The text of the script at this path, unless it is missing or the image's own.
    fn script(&mut self, path: &str, budget: &Budget) -> Result<Option<Text>, Message>;

    /// The content of any file, if it is known.
    fn content(&self, _path: &str, _budget: &Budget) -> Result<Option<Text>, Message> {
        Ok(None)
    }

    /// Whether a file exists; `None` if that is not known.
    fn exists(&self, _path: &str) -> Option<bool> {
        None
    }

    fn change_directory(&mut self, _path: &str) {}

    fn write(&mut self, _path: &str, _text: Text) {}

    fn remove(&mut self, _path: &str) {}

    /// The files that `cp` copies, each with its new path.
    fn copies(&mut self, _source: &str, _target: &str, _budget: &Budget) -> Result<Vec<(String, String)>, Message> {
        Ok(Vec::new())
    }
}
