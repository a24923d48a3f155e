//! Deprecated names of renamed methods, kept so that existing programs compile.

use crate::{ClientSpec, Context, Fate};

impl Context {
    /// Deprecated name of [`Context::is_requested`].
    #[deprecated(since = "0.3.0", note = "renamed to `is_requested`")]
    pub fn wants(&self, slug: &str) -> bool {
        self.is_requested(slug)
    }
}

impl ClientSpec {
    /// Deprecated name of [`ClientSpec::acks_label`].
    #[deprecated(since = "0.3.0", note = "renamed to `acks_label`")]
    pub fn acks_word(&self) -> &'static str {
        self.acks_label()
    }
}

impl Fate {
    /// Deprecated name of [`Fate::label`].
    #[deprecated(since = "0.3.0", note = "renamed to `label`")]
    pub fn words(self) -> &'static str {
        self.label()
    }
}
