//! Generates a broker's catalogue of flaws, the enum of the implemented ones, and a set of them.

/// Takes rows of `(number, name, reference, meaning, caught_by)`. An implemented flaw's row ends with `=> Variant`.
macro_rules! declare_flaws {
    ($(($number:literal, $name:literal, $reference:literal, $meaning:literal, $caught_by:literal) $(=> $variant:ident)?,)*) => {
        /// Every flaw, implemented or not, in catalogue order.
        pub const CATALOGUE: &[crate::FlawInfo] = &[$(crate::FlawInfo {
            number: $number,
            name: $name,
            reference: $reference,
            meaning: $meaning,
            caught_by: $caught_by,
            implemented: !concat!($(stringify!($variant))?).is_empty(),
        }),*];

        /// An implemented flaw.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum Flaw {
            $($(#[doc = concat!($meaning, " (", $reference, ")")] $variant,)?)*
        }

        impl Flaw {
            /// All implemented flaws.
            pub const ALL: &[Flaw] = &[$($(Flaw::$variant,)?)*];

            /// The name in `cluster.flaws`.
            pub const fn name(self) -> &'static str {
                match self {
                    $($(Flaw::$variant => $name,)?)*
                }
            }

            /// Looks up an implemented flaw by name.
            pub fn parse(name: &str) -> Option<Flaw> {
                Flaw::ALL.iter().copied().find(|flaw| flaw.name() == name)
            }
        }

        /// The set of flaws that are switched on.
        #[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
        pub struct Flaws(u128);

        const _: () = assert!(Flaw::ALL.len() <= u128::BITS as usize, "`Flaws` has one bit for each flaw");

        impl Flaws {
            /// The empty set, which gives a correct broker.
            pub const NONE: Flaws = Flaws(0);

            /// Builds the set from flaw names.
            ///
            /// # Errors
            /// If a name belongs to no implemented flaw.
            pub fn parse<'a>(names: impl IntoIterator<Item = &'a str>) -> Result<Flaws, crate::UnknownFlaw> {
                names.into_iter().try_fold(Flaws::NONE, |flaws, name| {
                    Ok(flaws.with(Flaw::parse(name).ok_or_else(|| crate::UnknownFlaw(name.to_owned()))?))
                })
            }

            /// Returns this set with `flaw` added.
            #[must_use]
            pub const fn with(self, flaw: Flaw) -> Flaws {
                Flaws(self.0 | 1u128 << flaw as u32)
            }

            /// Whether `flaw` is switched on. The call is noted for [`consulted`].
            #[inline]
            pub fn is_on(self, flaw: Flaw) -> bool {
                CONSULTED.set(CONSULTED.get() | 1u128 << flaw as u32);
                self.0 & 1u128 << flaw as u32 != 0
            }
        }

        thread_local! {
            static CONSULTED: std::cell::Cell<u128> = const { std::cell::Cell::new(0) };
        }

        /// The names of the flaws whose switch this thread has read. A run has a thread of its own, so switching on any
        /// other flaw gives the same run.
        pub fn consulted() -> impl Iterator<Item = &'static str> {
            let bits = CONSULTED.get();
            Flaw::ALL.iter().filter(move |flaw| bits & 1u128 << **flaw as u32 != 0).map(|flaw| flaw.name())
        }
    };
}
