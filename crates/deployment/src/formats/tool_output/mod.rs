//! Reads the output of Kafka's tools.

use super::Format;

pub(super) const FORMAT: Format =
    Format { name: "output of Kafka's tools", recognises: |_| false, read: |_, _| Ok(()) };
