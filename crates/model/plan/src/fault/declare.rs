//! Generates the fault enums, their catalogue, and the conversion from and to TOML parameters, all from one table.

/// Takes groups of fault kinds. A kind is written as
///
/// ```text
/// Variant("name", "colour", "meaning" [, FIELD that holds the duration]) {
///     field: Type [= default] => "key", Takes, "meaning";
/// }
/// ```
///
/// A parameter is required unless it has a default or its type is an `Option`. Two fields can share one key. Plans list the
/// parameters in this order.
macro_rules! declare_faults {
    ($($group:ident {$(
        $variant:ident($name:literal, $colour:literal, $meaning:literal $(, $duration:ident)?) {$(
            $($field:ident: $type:ty),+ $(= $default:expr)? => $key:literal, $takes:ident, $about:literal;
        )*}
    )*})*) => {
        /// A kind of fault with its parameters. A duration of `None` lasts until the start of settle.
        #[derive(Clone, Debug, PartialEq)]
        pub enum FaultKind {$($(
            #[doc = $meaning]
            $variant { $($(#[doc = $about] $field: $type,)+)* },
        )*)*}

        /// A kind of fault without its parameters, as a trace names it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum FaultType {$($(
            #[doc = $meaning]
            $variant,
        )*)*}

        /// Every kind of fault, in the order of [`FaultType`].
        #[allow(unused_parens)]
        pub static FAULTS: &[FaultForm] = &[$($(FaultForm {
            name: $name,
            meaning: $meaning,
            colour: $colour,
            parameters: &[$(Parameter {
                name: $key,
                takes: Takes::$takes,
                required: !<($($type),+) as Field>::IS_OPTIONAL && concat!($(stringify!($default))?).is_empty(),
                meaning: $about,
            }),*],
        },)*)*];

        impl FaultType {
            /// Every kind of fault.
            pub const ALL: &[FaultType] = &[$($(FaultType::$variant,)*)*];

            /// The name in `kind = "..."` and in traces.
            pub const fn name(self) -> &'static str {
                match self { $($(FaultType::$variant => $name,)*)* }
            }

            /// The part of the world that the fault acts on.
            pub const fn group(self) -> FaultGroup {
                match self { $($(FaultType::$variant)|* => FaultGroup::$group,)* }
            }
        }

        #[allow(unused_parens)]
        impl FaultKind {
            /// The kind without its parameters.
            pub const fn fault_type(&self) -> FaultType {
                match self { $($(FaultKind::$variant { .. } => FaultType::$variant,)*)* }
            }

            /// Builds a fault from the parameters that were read, by key. Returns `None` if a required one is missing.
            pub fn from_values(fault_type: FaultType, mut values: BTreeMap<&str, ParameterValue>) -> Option<Self> {
                Some(match fault_type {$($(FaultType::$variant => {
                    $(let ($($field),+) = Field::from_value(values.remove($key))$(.or(Some($default)))? ?;)*
                    FaultKind::$variant { $($($field,)+)* }
                })*)*})
            }

            /// The parameters that are set, by key.
            pub fn values(&self) -> Vec<(&'static str, ParameterValue)> {
                match self.clone() {$($(FaultKind::$variant { $($($field,)+)* } => {
                    [$(Field::into_value(($($field),+)).map(|value| ($key, value))),*].into_iter().flatten().collect()
                })*)*}
            }

            /// The selectors among the parameters.
            pub(super) fn selector_fields(&self) -> Vec<&Selector> {
                match self {$($(FaultKind::$variant { $($($field,)+)* } => {
                    [$($(Field::as_selector($field),)+)*].into_iter().flatten().collect()
                })*)*}
            }

            /// The field that says when the fault is healed, if the kind has one.
            pub(super) fn duration_field(&self) -> Option<&Option<Duration>> {
                match self { $($(FaultKind::$variant { $($duration,)? .. } => [$($duration)?].into_iter().next(),)*)* }
            }

            pub(super) fn duration_field_mut(&mut self) -> Option<&mut Option<Duration>> {
                match self { $($(FaultKind::$variant { $($duration,)? .. } => [$($duration)?].into_iter().next(),)*)* }
            }
        }
    };
}
