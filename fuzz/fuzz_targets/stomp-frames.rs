//! Fuzzes STOMP's codec. See `odradek_fuzzing::stomp_frames`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| odradek_fuzzing::stomp_frames(input));
