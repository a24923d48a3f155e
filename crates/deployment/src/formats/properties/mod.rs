//! Reads properties files.

use super::Format;

pub(super) const FORMAT: Format = Format { name: "properties", recognises: |_| false, read: |_, _| Ok(()) };
