//! Fuzzes Kafka's SASL authenticator. See `odradek_fuzzing::sasl_login`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| odradek_fuzzing::sasl_login(input));
