//! Reads Strimzi's manifests.

use super::Format;

pub(super) const FORMAT: Format = Format { name: "Strimzi manifest", recognises: |_| false, read: |_, _| Ok(()) };
