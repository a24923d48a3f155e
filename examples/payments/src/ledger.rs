//! A ledger in memory, in place of a database.

use std::collections::HashMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Result, bail};

use crate::{Payment, Receipt};

/// The receipts by payment id.
#[derive(Default)]
pub struct Ledger {
    receipts: Mutex<HashMap<String, Receipt>>,
    calls: AtomicU64,
}

impl Ledger {
    /// Books a payment once; a second call returns the first receipt. One call in 20 times out.
    pub async fn book(&self, payment: &Payment) -> Result<Receipt> {
        if self.calls.fetch_add(1, Ordering::Relaxed) % 20 == 19 {
            tokio::time::sleep(Duration::from_secs(2)).await;
            bail!("the ledger did not respond within 2 s");
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
        let mut receipts = self.receipts.lock().expect("the lock is not poisoned");
        let receipt = Receipt { number: receipts.len(), payment: payment.id.clone() };
        Ok(receipts.entry(payment.id.clone()).or_insert(receipt).clone())
    }
}
