//! Decides how a `[[stub]]` responds to HTTP requests and to mails. Does no I/O.

mod content;
mod mail;
pub mod routes;
pub mod smtp;

pub use content::decode_body;
pub use mail::Mail;
