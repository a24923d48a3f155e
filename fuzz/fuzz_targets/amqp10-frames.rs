//! Fuzzes AMQP 1.0's codec and connection. See `odradek_fuzzing::amqp10_frames`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| odradek_fuzzing::amqp10_frames(input));
