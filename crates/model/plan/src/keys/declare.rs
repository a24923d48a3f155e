//! Generates the constants of keys, and the struct that holds their values, from one declaration of each key.

/// Takes a struct, followed by the modules with its keys. Either may be left out. A key is written as
///
/// ```text
/// /// The help of `odradek explain` and of the manual.
/// CONSTANT("name", example = "TOML"): Type [= default] [, option]... [=> field];
/// ```
///
/// An option is a method of [`TypedKey`](super::TypedKey), such as `range(1, 9)` or `required`.
///
/// With `=> field`, the struct gets this field, and the key is read and written without further code. A key whose default
/// depends on other keys declares none: the reader computes it, and a plan always has the key.
///
/// The struct itself lists its other fields, as `pub field: Type [= initial] [=> KEY | KEY...],`. Each begins with its initial
/// value, or with its type's default. `=> KEY` binds keys that are declared elsewhere or that share the field, such as one for
/// each kind of broker. A table has at most one of them.
///
/// A key without a field has a rule in the reader and one in the writer, which use its constant.
macro_rules! declare_keys {
    (
        $(#[$attribute:meta])*
        pub struct $section:ident {$(
            $(#[$field_attribute:meta])*
            pub $field:ident: $field_type:ty $(= $initial:expr)? $(=> $($key:path)|+)?,
        )*}
        $($groups:tt)*
    ) => {
        declare_keys! {
            @parse [
                $(#[$attribute])* $section
                {$(
                    $(#[$field_attribute])*
                    $field: $field_type = declare_keys!(@initial $($initial)?) => [$($($key),+)?],
                )*}
            ]
            $($groups)*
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
    )*) => {
        $(
            $(#[$group_attribute])*
            #[allow(rustdoc::broken_intra_doc_links, reason = "help names tables in brackets")]
            pub mod $group {
                #[allow(unused_imports, reason = "some keys need no name of the parent")]
                use super::*;

                $(
                    $(#[doc = $help])+
                    pub const $key: &$crate::keys::TypedKey<$type> =
                        &<$crate::keys::TypedKey<$type>>::new(module_path!(), $name, $example, concat!($($help),+))
                            $(.with_default(|| $default))?
                            $(.$option($($($argument),+)?))*;
                )+

                /// The keys of this module, in the order of the help.
                pub const DECLARATIONS: &[$crate::keys::Declaration] = &[$($key.declaration),+];
            }
        )*

        declare_keys! {
            @struct $section
            $($({ ($($help),+) $group $key ($type) (declare_keys!(@initial $($default)?)) $($field)? })+)*
        }
    };

    (@struct [] $($keys:tt)*) => {};
    (
        @struct [
            $(#[$attribute:meta])* $section:ident
            { $($(#[$own_attribute:meta])* $own:ident: $own_type:ty = $initial:expr => [$($bound:path),*],)* }
        ]
        $({ $help:tt $group:ident $key:ident ($type:ty) ($default:expr) $($field:ident)? })*
    ) => {
        $(#[$attribute])*
        #[allow(rustdoc::broken_intra_doc_links, reason = "help names tables in brackets")]
        pub struct $section {
            $($(#[doc = concat! $help] pub $field: $type,)?)*
            $($(#[$own_attribute])* pub $own: $own_type,)*
        }

        declare_keys! {
            @bind $section
            ($section { $($($field: $default,)?)* $($own: $initial,)* })
            $($({ $group::$key => $field: $type })?)*
            $($({ $bound => $own: $own_type })*)*
        }
    };

    // Connects each key that has a field with the writer and the reader.
    (@bind $section:ident ($blank:expr) $({ $key:path => $field:ident: $type:ty })+) => {
        impl $crate::keys::Section for $section {
            const FIELD_KEYS: &[$crate::keys::FieldKey<$section>] = &[$($crate::keys::FieldKey {
                declaration: &$key.declaration,
                to_toml: |section| $key.to_toml(&section.$field),
            }),+];

            fn blank() -> $section {
                $blank
            }
        }

        impl<R> $crate::keys::ReadBy<R> for $section
        where
            $(R: $crate::keys::ReadsKey<$type>,)+
        {
            fn read_by(&mut self, reader: &mut R) {
                $(reader.read_key($key, &mut self.$field);)+
            }
        }
    };

    ($(#[$attribute:meta])* pub mod $($groups:tt)+) => {
        declare_keys! { @parse [] $(#[$attribute])* pub mod $($groups)+ }
    };
}

pub(crate) use declare_keys;
