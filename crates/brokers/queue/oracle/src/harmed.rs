//! Lists the messages that the tally and the fates count as harmed.

use judge::{Fate, Harm, HarmedRecord};
use trace::Subject;

use super::QueueTally;
use super::accounting::copies;

pub(crate) fn list(tally: &QueueTally) -> Vec<HarmedRecord> {
    let mut harmed = Vec::new();
    let overtaken = tally.overtaken();
    for account in &tally.accounts {
        let (life, queue) = (&tally.ledger.messages[account.message], account.queue);
        let Some(sender) = life.publisher else { continue };
        let mut add = |harm| {
            harmed.push(HarmedRecord {
                harm,
                place: Subject::Queue(queue),
                sender,
                sequence: life.sequence,
                offset: None,
            });
        };
        if let Some(fate) = tally.fate(account).map(|it| it.fate).filter(|fate| *fate != Fate::Processed) {
            add(Harm::Fate { fate, reader: None });
        }
        if account.is_dead_letter {
            continue;
        }
        if account.is_lost(&tally.excused) {
            add(Harm::Lost);
        }
        if copies(&tally.ledger, life, queue).len() > 1 {
            add(Harm::Duplicated);
        }
        if overtaken.contains(&(account.message, queue)) {
            add(Harm::Reordered);
        }
    }
    harmed
}
