//! The form of a system's table of allowances.

/// Declares a system's `RULES`, and their names and meanings for its catalogue.
macro_rules! declare_allowances {
    ($(#[$doc:meta])* $names:ident; $($slug:literal {
        meaning: $meaning:literal,
        $(effects: [$($effect:ident),*],)?
        scope: $scope:literal,
        lasts: $lasts:literal,
        releases: $releases:expr,
    })*) => {
        $(#[$doc])*
        pub static $names: &[crate::Allowance] = &[$(crate::Allowance { slug: $slug, meaning: $meaning }),*];

        pub(super) static RULES: &[crate::AllowanceRule] = &[$(crate::AllowanceRule {
            slug: $slug,
            meaning: $meaning,
            effects: &[$($(crate::Effect::$effect),*)?],
            scope: $scope,
            lasts: $lasts,
            releases: $releases,
        }),*];
    };
}

pub(crate) use declare_allowances;
