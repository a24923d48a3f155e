//! Reads compose files.

use super::Format;

pub(super) const FORMAT: Format = Format { name: "compose file", recognises: |_| false, read: |_, _| Ok(()) };
