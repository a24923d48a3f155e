//! Reads Terraform files.

use super::Format;

pub(super) const FORMAT: Format = Format { name: "Terraform", recognises: |_| false, read: |_, _| Ok(()) };
