//! Defines the changes that the command line makes to a scenario.

/// Changes that the command line makes to a scenario before it is checked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// `--set PATH=VALUE`, in order.
    pub set: Vec<String>,
    /// `--without-flaws`: applies `[control]`, drops `cluster.flaws` and `expect.violation`.
    pub without_flaws: bool,
    /// `--variant`: the variant to apply.
    pub variant: Option<String>,
}
