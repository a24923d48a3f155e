//! Fuzzes AMQP's frame decoders. See `odradek_fuzzing::amqp_frames`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| odradek_fuzzing::amqp_frames(input));
