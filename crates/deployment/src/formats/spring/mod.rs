//! Reads Spring Boot's files.

use super::Format;

pub(super) const FORMAT: Format =
    Format { name: "Spring Boot configuration", recognises: |_| false, read: |_, _| Ok(()) };
