//! The table `expect.reference`.

use crate::keys::declare_keys;

declare_keys! {
    /// The comparison of each input's effects with those in an undisturbed run.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Reference {}

    /// The keys of the table.
    pub mod keys {
        /// The number of inputs that each producer or caller sends in the undisturbed run. They must include every kind
        /// of input; default: 12.
        INPUTS("inputs", example = "24"): u32 = 12, range(2, 500) => inputs;
        /// The values that are not compared, since they depend on the order of the inputs or on the time. An entry is a
        /// place, or a place and a field after a colon, as results name them.
        EXCEPT("except", example = r#"["db.orders: attempts", "queue audit"]"#): Vec<String> = Vec::new() => except;
        /// Words for which a field or a place is not compared if its name has one, in the singular or the plural. Without this
        /// key, the sixteen words of release 0.5.0 apply, and a warning lists them.
        EXCEPT_WORDS("except_words", example = r#"["attempt"]"#): Option<Vec<String>> = None => except_words;
    }
}

impl Reference {
    /// The name of the comparison among the checks of a run.
    pub const CHECK: &'static str = "reference";
    /// The beginning of the signatures of its violations, which continue with a place.
    pub const SIGNATURE: &'static str = "flow/differs";
    /// The words that a table without `except_words` ignores.
    pub const FORMER_WORDS: &'static str = "attempt try retry redelivered redelivery";
    /// The further words that such a table ignores, unless a field of the inputs has them.
    pub const FORMER_CIRCUMSTANCES: &'static str =
        "error exception worker instance host hostname pid elapsed duration latency took";

    /// The entry of `except` for one field of a place.
    pub fn entry_for(place: &str, field: &str) -> String {
        format!("{place}: {field}")
    }
}
