//! Fuzzes OpenWire's codec. See `odradek_fuzzing::openwire_frames`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| odradek_fuzzing::openwire_frames(input));
