//! Reads the values of Bitnami's Helm chart.

use super::Format;

pub(super) const FORMAT: Format = Format { name: "Helm values", recognises: |_| false, read: |_, _| Ok(()) };
