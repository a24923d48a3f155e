//! Defines the colour of each broker. None is amber or red, which are reserved for trouble.

/// The colours for a dark background, as `0xRRGGBB`. Brokers take them in turn. Black text is readable on each.
pub const PALETTE_ON_DARK: &[u32] = &[
    0x64B0EA, 0x4ADB92, 0xA67CF8, 0xB6F5F5, 0xA2DB62, 0xC6D2FC, 0xEEB3F5, 0x8C9CFF, 0xD5F5B0, 0xD77BDC, 0x2FC4C9,
    0x62A873,
];
/// The same hues for a light background. White text is readable on each.
pub const PALETTE_ON_LIGHT: &[u32] = &[
    0x0757A8, 0x047B38, 0x6A1BD0, 0x054A4A, 0x314707, 0x0C1058, 0x580F5C, 0x3A46D8, 0x587508, 0xA31FA8, 0x04757C,
    0x0B3B1B,
];

/// The index of a broker's colour. Broker 1 has the first.
pub fn palette_index(id: i32) -> usize {
    (i64::from(id) - 1).rem_euclid(PALETTE_ON_DARK.len() as i64) as usize
}
