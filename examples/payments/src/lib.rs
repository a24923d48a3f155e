//! Reads `payments`, books each in a ledger, and writes a receipt to `receipts` or the record to `payments.dlq`.

pub mod checkout;
pub mod ledger;
pub mod worker;

use serde::{Deserialize, Serialize};

/// A record of the topic `payments`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Payment {
    pub id: String,
    pub customer: String,
    pub cents: i64,
}

/// A record of the topic `receipts`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Receipt {
    pub number: usize,
    pub payment: String,
}
