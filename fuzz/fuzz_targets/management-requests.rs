//! Fuzzes RabbitMQ's management API. See `odradek_fuzzing::management_requests`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| odradek_fuzzing::management_requests(input));
