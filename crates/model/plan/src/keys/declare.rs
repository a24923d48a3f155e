//! Generates the constants of keys, and the struct that holds their values, from one declaration of each key.

/// Takes a struct, followed by the modules with its keys. A key is written as
///
/// ```text
/// /// The help of `odradek explain` and of the manual.
/// CONSTANT("name", example = "TOML"): Type [= default] [, option]... [=> field];
/// ```
///
/// An option is a method of [`TypedKey`](super::TypedKey), such as `range(1, 9)`.
///
/// With `=> field`, the struct gets this field, and the key is read and written without further code. Such a key needs a
/// default. Any other key has a rule in the reader and one in the writer, which use its constant.
///
/// The struct lists only the fields that those rules fill. Each begins with the value after its `=`, or with its type's default.
/// A table whose keys all have rules needs no struct.
macro_rules! declare_keys {
    (
        $(#[$attribute:meta])*
        pub struct $section:ident { $($(#[$field_attribute:meta])* pub $field:ident: $field_type:ty $(= $initial:expr)?,)* }
        $($groups:tt)+
    ) => {
        declare_keys! {
            @parse [
                $(#[$attribute])* $section
                { $($(#[$field_attribute])* $field: $field_type = declare_keys!(@initial $($initial)?),)* }
            ]
            $($groups)+
        }
    };
    (@initial) => { Default::default() };
    (@initial $initial:expr) => { $initial };

    // Generates the modules, and passes their keys on to the struct.
    (@parse $section:tt $(
        $(#[$group_attribute:meta])*
        pub mod $group:ident {$(
            $(#[doc = $help:literal])+
            $key:ident($name:literal, example = $example:literal): $type:ty $(= $default:expr)?
                $(, $option:ident $(($($argument:expr),+))?)* $(=> $field:ident)?;
        )+}
    )+) => {
        $(
            $(#[$group_attribute])*
            #[allow(rustdoc::broken_intra_doc_links, reason = "help names tables in brackets")]
            pub mod $group {
                #[allow(unused_imports, reason = "some keys need no name of the parent")]
                use super::*;

                $(
                    $(#[doc = $help])+
                    pub const $key: &$crate::keys::TypedKey<$type> =
                        &<$crate::keys::TypedKey<$type>>::new($name, $example, concat!($($help),+))
                            $(.with_default(|| $default))?
                            $(.$option($($($argument),+)?))*;
                )+

                /// The keys of this module, in the order of the help.
                pub const DECLARATIONS: &[$crate::keys::Declaration] = &[$($key.declaration),+];
            }
        )+

        declare_keys! { @struct $section $($({ ($($help),+) $group $key ($type) $($field)? })+)+ }
    };

    (@struct [] $({ $help:tt $group:ident $key:ident $type:tt })+) => {};
    (
        @struct [
            $(#[$attribute:meta])* $section:ident
            { $($(#[$own_attribute:meta])* $own:ident: $own_type:ty = $initial:expr,)* }
        ]
        $({ $help:tt $group:ident $key:ident ($type:ty) $($field:ident)? })+
    ) => {
        $(#[$attribute])*
        #[allow(rustdoc::broken_intra_doc_links, reason = "help names tables in brackets")]
        pub struct $section {
            $($(#[$own_attribute])* pub $own: $own_type,)*
            $($(#[doc = concat! $help] pub $field: $type,)?)+
        }

        impl $crate::keys::Section for $section {
            const FIELD_KEYS: &[$crate::keys::FieldKey<$section>] = &[$($($crate::keys::FieldKey {
                declaration: &$group::$key.declaration.with_required_default(),
                read: |section, source| {
                    if let Some(value) = <$type as $crate::keys::FieldType>::read(source) {
                        section.$field = value;
                    }
                },
                to_toml: |section| $group::$key.to_toml(&section.$field),
            },)?)+];

            fn blank() -> $section {
                $section { $($own: $initial,)* $($($field: $group::$key.default_value(),)?)+ }
            }
        }
    };

    ($(#[$attribute:meta])* pub mod $($groups:tt)+) => {
        declare_keys! { @parse [] $(#[$attribute])* pub mod $($groups)+ }
    };
}

pub(crate) use declare_keys;
