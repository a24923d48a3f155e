//! Defines the colour of each broker. None is amber or red, which are reserved for trouble.

/// The colours for a dark background, as `0xRRGGBB`. Brokers take them in turn.
pub const BROKERS_ON_DARK: [u32; 6] = [0x56B4E9, 0x2FBF9B, 0xA98BF5, 0xC9D98A, 0x5C85F0, 0xB8C4D0];
/// The same for a light background.
pub const BROKERS_ON_LIGHT: [u32; 6] = [0x0072B2, 0x007A5E, 0x7446C2, 0x5C6B12, 0x1F3F99, 0x56616C];

/// The index of a broker's colour. Broker 1 has the first.
pub fn broker_index(id: i32) -> usize {
    (i64::from(id) - 1).rem_euclid(BROKERS_ON_DARK.len() as i64) as usize
}
