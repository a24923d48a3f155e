//! Defines how the fault `error-response` makes a real server refuse a request.
//!
//! The server never gets the request. It gets a substitute that leaves it in the same state as the real error, and the program gets that error
//! in place of the substitute's response.

/// The refusal of one request.
pub struct Refusal {
    /// The bytes that the server gets in place of the program's.
    pub request: Vec<u8>,
    /// The `code` by which a fault selects this error. 0 if it has none.
    pub code: u16,
    rewrite: Box<RewriteResponse>,
    /// The arrivals that the program has not got yet.
    held: Vec<u8>,
}

/// Gets all arrivals since the substitute, and returns the bytes that replace them. `None` until the response is complete.
type RewriteResponse = dyn Fn(&[u8]) -> Option<Vec<u8>>;

impl Refusal {
    pub(crate) fn new(request: Vec<u8>, rewrite: impl Fn(&[u8]) -> Option<Vec<u8>> + 'static) -> Refusal {
        Refusal { request, code: 0, rewrite: Box::new(rewrite), held: Vec::new() }
    }

    pub(crate) fn with_code(self, code: u16) -> Refusal {
        Refusal { code, ..self }
    }

    /// Takes an arrival. Returns the bytes that the program gets, once the response is complete.
    pub fn on_arrival(&mut self, bytes: &[u8]) -> Option<Vec<u8>> {
        self.held.extend_from_slice(bytes);
        (self.rewrite)(&self.held)
    }
}
