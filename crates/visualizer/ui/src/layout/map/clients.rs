//! Lays out the two columns of clients, with the records that pile up beside them.

use super::builder::{Builder, Column, Port, name_tone, rate_number, rate_text, trouble};
use super::content::{Client, End, PartKind, Status};
use super::geometry::{Rect, point};
use super::shapes::{Card, Pile, Subject, Tone};
use super::text::{Align, BODY, SMALL, TITLE, text_width};
use crate::layout::grouped;

const CARD_HEIGHT: f32 = 46.0;
/// The least height of a card with the space below it.
const MIN_PITCH: f32 = 42.0;
/// A working client's backlog is shown if it exceeds this number, and the records of [`HEALTHY_SECONDS`].
const HEALTHY_BACKLOG: u64 = 30;
const HEALTHY_SECONDS: f32 = 0.5;
/// The side of a box in a pile, with the space beside it.
const BOX_PITCH: f32 = 6.0;
/// The rows of a pile, and the boxes in a full pile's lowest row.
const PILE_SIZE: (u8, u8) = (3, 7);

/// The space between two sections of a column, which holds the caption of the second.
const SECTION_GAP: f32 = 26.0;

/// The clients under one caption.
pub(super) struct Section<'a> {
    pub caption: &'static str,
    pub area: Rect,
    clients: &'a [Client],
    column: Column,
}

/// Divides a column between two lists of clients, in proportion to their services. An empty list gets no section.
fn divide<'a>(area: Rect, column: Column, lists: [(&'static str, &'a [Client]); 2]) -> Vec<Section<'a>> {
    let [upper, lower] = lists.map(|(_, all)| all.chunk_by(|one, other| one.service == other.service).count() as f32);
    let areas = if upper == 0.0 || lower == 0.0 {
        [area; 2]
    } else {
        let free = area.height() - SECTION_GAP;
        let height = (free * upper / (upper + lower)).min(free - MIN_PITCH).max(MIN_PITCH);
        [area.band(0.0, height), area.band(height + SECTION_GAP, free - height)]
    };
    let filled = lists.into_iter().zip(areas).filter(|((_, clients), _)| !clients.is_empty());
    filled.map(|((caption, clients), area)| Section { caption, area, clients, column }).collect()
}

/// The status line of a card without trouble.
fn activity(kind: Option<&PartKind>, column: Column, rate: f32) -> String {
    let text = rate_text(rate);
    let with_noun = |noun: &str| {
        let plural = if (0.95..1.5).contains(&rate) { "" } else { "s" };
        format!("{} {noun}{plural}/s", rate_number(rate))
    };
    match kind {
        Some(PartKind::Server { preset, readiness }) => format!("{preset}, {readiness}"),
        Some(PartKind::Service) if rate < 0.05 => "no requests".to_owned(),
        _ if rate < 0.05 => "no traffic".to_owned(),
        Some(PartKind::Caller | PartKind::HttpStub) => with_noun("request"),
        Some(PartKind::MailStub) => with_noun("mail"),
        _ if column == Column::Producers && kind != Some(&PartKind::Service) => format!("sends {text}"),
        _ => format!("receives {text}"),
    }
}

/// The clients that share a card.
struct Group<'a> {
    members: &'a [Client],
    name: String,
    subject: Subject,
}

/// Gives each client a card. If there are more than `room`, merges each service, and then the last services.
fn group(clients: &[Client], room: usize) -> Vec<Group<'_>> {
    let services: Vec<&[Client]> = clients.chunk_by(|one, other| one.service == other.service).collect();
    // The largest services are merged first.
    let count = |limit: usize| services.iter().map(|all| if all.len() > limit { 1 } else { all.len() }).sum::<usize>();
    let limit = (1..=room).rev().find(|limit| count(*limit) <= room).unwrap_or(1);
    let parts = services.iter().flat_map(|all| all.chunks(if all.len() > limit { all.len() } else { 1 }));
    let mut groups: Vec<Group> = parts
        .map(|members| match members {
            [one] => Group { members, name: one.node.name.to_string(), subject: Subject::Node(one.node.name) },
            _ => {
                let service = members[0].service;
                Group { members, name: format!("{service} ({})", members.len()), subject: Subject::Service(service) }
            }
        })
        .collect();
    if groups.len() > room {
        let name = format!("and {} more", groups.len() + 1 - room);
        groups.truncate(room - 1);
        let shown: usize = groups.iter().map(|group| group.members.len()).sum();
        groups.push(Group { members: &clients[shown..], name, subject: Subject::Group });
    }
    groups
}

impl Group<'_> {
    /// The status that all members have, or else [`Status::Up`].
    fn status(&self) -> Status {
        let first = self.members[0].node.status;
        if self.members.iter().all(|client| client.node.status == first) { first } else { Status::Up }
    }

    /// Appends the duration of a single member's trouble.
    fn with_duration(&self, trouble: &str) -> String {
        match self.members {
            [only] => only.node.with_duration(trouble),
            _ => trouble.to_owned(),
        }
    }

    fn trouble(&self) -> Option<(String, Tone)> {
        let troubles = self.members.iter().filter_map(|client| trouble(&client.node));
        if self.members.len() == 1 || self.status() == Status::Absent {
            return troubles.map(|(text, tone)| (text.to_owned(), tone)).next();
        }
        let count = |status| self.members.iter().filter(|client| client.node.status == status).count();
        let kinds = [
            (Status::Down, "down", Tone::Fault),
            (Status::Isolated, "cut off", Tone::Fault),
            (Status::Paused, "paused", Tone::Waiting),
        ];
        let (status, text, tone) = kinds.into_iter().find(|(status, ..)| count(*status) > 0)?;
        Some((format!("{} of {} {text}", count(status), self.members.len()), tone))
    }

    /// The longest wait and its length, such as `4.2 s`.
    fn wait(&self) -> Option<(&str, String)> {
        let (text, nanos) = self.members.iter().filter_map(|client| client.wait.as_ref()).max_by_key(|wait| wait.1)?;
        Some((text, format!("{:.1} s", *nanos as f64 / 1e9)))
    }

    fn rate(&self) -> f32 {
        self.members.iter().map(|client| client.rate).sum()
    }

    fn backlog(&self) -> u64 {
        self.members.iter().map(|client| client.backlog).sum()
    }
}

impl<'a> Builder<'a> {
    /// The callers above the producers, and the consumers above the servers and stubs.
    pub fn sections(&self) -> Vec<Section<'a>> {
        let (left, right) = (&self.content.producers, &self.content.consumers);
        let kind = |client: &Client| self.parts.get(&client.node.name);
        let (callers, producers) = left.split_at(left.partition_point(|it| kind(it) == Some(&PartKind::Caller)));
        let (consumers, backends) = right.split_at(right.partition_point(|it| kind(it).is_none()));
        let has_service = producers.iter().any(|it| kind(it) == Some(&PartKind::Service));
        let left = [("callers", callers), (if has_service { "services" } else { "producers" }, producers)];
        let right = [("consumers", consumers), ("servers and stubs", backends)];
        let mut sections = divide(self.columns.producers, Column::Producers, left);
        sections.extend(divide(self.columns.consumers, Column::Consumers, right));
        sections
    }

    /// Adds both columns of clients.
    pub fn add_clients(&mut self) {
        for Section { clients, area, column, .. } in self.sections() {
            let groups = group(clients, (area.height() / MIN_PITCH).max(1.0) as usize);
            for (group, rect) in groups.iter().zip(area.rows(groups.len(), CARD_HEIGHT, (6.0, 52.0))) {
                self.add_client(group, rect, column);
            }
        }
    }

    fn add_client(&mut self, group: &Group, rect: Rect, column: Column) {
        let (status, trouble, wait) = (group.status(), group.trouble(), group.wait());
        let middle = rect.height() / 2.0;
        // A narrow card shows an icon only for trouble.
        let has_icon = rect.width() > 110.0 || status != Status::Up;
        let title = rect.inset(if has_icon { 22.0 } else { 7.0 }, 4.0).band(middle - 17.0, 17.0);
        let (mut line, tone) = (self.line(title), name_tone(status, Tone::Text));
        let _ = line.whole(&group.name, TITLE, Align::Left, tone) || line.elided(&group.name, BODY, Align::Left, tone);

        let kind = self.parts.get(&group.members[0].node.name).filter(|_| group.subject != Subject::Group);
        let activity = activity(kind, column, group.rate());
        let mut line = self.line(rect.inset(7.0, 4.0).band(middle + 1.0, 15.0));
        match (&trouble, &wait) {
            (Some((text, tone)), _) if status != Status::Up || wait.is_none() => {
                let brief = if let [only] = group.members { only.brief_trouble } else { None };
                line.whole_or(&group.with_duration(text), brief.unwrap_or(text), SMALL, Align::Left, *tone)
            }
            (_, Some((text, time))) => {
                let choices = |time: &str| {
                    [format!("{text}, {time}"), (*text).to_owned(), format!("waits {time}"), "waits".into()]
                };
                // The widest time decides, so that the wording stays while the time grows.
                let index = choices("00.0 s").iter().position(|text| text_width(text, SMALL) <= line.width());
                let (choices, index) = (choices(time), index.unwrap_or(3));
                // A time that is wider than expected is left out of the longest wording.
                line.whole_or(&choices[index], &choices[index.max(1)], SMALL, Align::Left, Tone::Waiting)
            }
            _ => {
                let brief = if let Some(PartKind::Server { preset, .. }) = kind { preset } else { &activity };
                line.whole_or(&activity, brief, SMALL, Align::Left, Tone::Muted)
            }
        };

        let is_troubled = wait.is_some() || trouble.as_ref().is_some_and(|(_, tone)| *tone != Tone::Muted);
        let backlog = self.add_backlog(group, rect, column, is_troubled);
        let is_waiting = wait.is_some();
        let wait = wait.map(|(text, time)| format!("{text}, {time}"));
        let parts =
            [trouble.map(|(text, _)| group.with_duration(&text)), wait, (!is_troubled).then_some(activity), backlog];
        let description = format!("{}: {}", group.name, parts.into_iter().flatten().collect::<Vec<_>>().join(", "));
        let icon = has_icon.then(|| point(rect.left + 12.0, title.centre().y));
        let card = Card { status, icon, is_waiting, ..Card::new(rect, group.subject, description) };
        let port = Port { rect, column, node: card.node(), name: group.name.clone() };
        self.map.cards.push(card);
        self.add_port(port, group.members.iter().map(|client| End::Node(client.node.name)));
    }

    /// Adds the pile beside a card, unless the backlog is small and healthy. Returns the pile's text.
    fn add_backlog(&mut self, group: &Group, card: Rect, column: Column, is_troubled: bool) -> Option<String> {
        let (backlog, is_producer) = (group.backlog(), column == Column::Producers);
        let healthy = HEALTHY_BACKLOG.max((group.rate() * HEALTHY_SECONDS) as u64);
        if backlog <= if is_troubled { 0 } else { healthy } {
            return None;
        }
        let number = grouped(backlog);
        let text = if is_producer { format!("{number} queued") } else { format!("lag {number}") };
        let columns = self.columns;
        let room = if is_producer {
            let next = if self.content.exchanges.is_empty() { columns.brokers } else { columns.exchanges };
            next.left - card.right
        } else {
            card.left - columns.brokers.right
        };
        let width = (text_width(&text, SMALL) + 8.0).max(50.0).min(room - 4.0);
        let left = if is_producer { card.right + 2.0 } else { card.left - 2.0 - width };
        let tray = Rect::new(left, card.centre().y - 19.5, width, 39.0);
        let tone = if is_troubled { Tone::Waiting } else { Tone::Muted };
        let align = if is_producer { Align::Left } else { Align::Right };
        let mut line = self.line(tray.inset(4.0, 4.0).band(22.5, 14.0));
        let _ = line.whole(&text, SMALL, align, tone) || line.whole(&number, SMALL, align, tone);

        // The pile grows with the logarithm, and is full at about 500 records.
        let count = ((2.0 * (backlog as f32 + 1.0).log2()) as usize).min(backlog as usize);
        // Boxes are added in diagonals, so the pile leans against the card.
        let diagonal = |sum: u8| (0..PILE_SIZE.0.min(sum + 1)).map(move |y| (sum - y, y));
        let boxes = (0..PILE_SIZE.1).flat_map(diagonal).take(count).map(|(x, y)| {
            let offset = 4.0 + f32::from(x) * BOX_PITCH;
            let left = if is_producer { tray.left + offset } else { tray.right - offset - (BOX_PITCH - 1.0) };
            Rect::new(left, tray.top + 16.0 - f32::from(y) * BOX_PITCH, BOX_PITCH - 1.0, BOX_PITCH - 1.0)
        });
        let boxes = boxes.filter(|one| tray.contains(*one)).collect();
        self.map.piles.push(Pile { tray: Some(tray), boxes, tone });
        Some(text)
    }
}
