package main

import (
	"math/rand/v2"
	"slices"
)

// Design is the application that a seed composes.
type Design struct {
	Broker string `json:"broker"`
	Store  string `json:"store"`
	// Input is "message", or "request" for an HTTP API that passes its orders on through the outbox.
	Input string `json:"input"`
	// Charge is the pattern by which an order gets its payment.
	Charge    string `json:"charge"`
	Inbox     bool   `json:"inbox"`
	Outbox    bool   `json:"outbox"`
	Batches   bool   `json:"batches"`
	Balance   bool   `json:"balance"`
	CrashOnly bool   `json:"crash_only"`
	// View is a further result of the messages, which views.go keeps. It may be empty.
	View string `json:"view"`
	// Histories says that each order is followed by its rating, and that learning gets a dump.
	Histories bool `json:"histories"`
	// OwnTraffic says that the application sends messages of its own to its input.
	OwnTraffic bool `json:"own_traffic"`
	// RandomValues says that each charge names a random gateway.
	RandomValues bool `json:"random_values"`
	// Shape is the form of an invoice's body.
	Shape string `json:"shape"`
	// Mistake is empty in a correct application.
	Mistake string `json:"mistake"`
	// TrueNames has the named mistakes of docs/guides/service-mistakes.md that are true of the planted one.
	TrueNames []string `json:"true_names"`
}

const (
	ackFirst      = "acknowledging-first"
	ignoredError  = "ignored-send-errors"
	skippedRecord = "skipping-a-failed-record"
	keyOutside    = "a-deduplication-key-outside-the-transaction"
	dualWrite     = "writing-to-a-database-and-a-broker-without-an-outbox"
	markedFirst   = "marking-the-outbox-before-the-confirm"
	notIdempotent = "work-that-is-not-idempotent"
)

var charges = []string{"retries", "retry-queue", "dead-letters", "saga", "lease", "timer", "request-reply"}

var mistakes = []struct {
	name      string
	applies   func(Design) bool
	trueNames []string
}{
	{"ack-first", func(d Design) bool { return d.Input == "message" || !d.hasWorker() }, []string{ackFirst}},
	{"skip-known", func(d Design) bool { return d.Input == "message" && !d.hasWorker() }, []string{keyOutside, dualWrite}},
	{"stock-twice", func(d Design) bool { return d.Balance && d.Input == "message" }, []string{notIdempotent}},
	{"paid-twice", func(d Design) bool { return d.Charge != "saga" && !d.hasWorker() }, []string{notIdempotent}},
	{"ignored-charge", func(d Design) bool { return d.Charge == "retries" }, []string{ignoredError, skippedRecord}},
	{"one-retry", Design.hasDetour, []string{ignoredError, skippedRecord}},
	{"marked-first", func(d Design) bool { return d.Outbox }, []string{markedFirst}},
	{"invoice-once", func(d Design) bool { return !d.Outbox }, []string{dualWrite, keyOutside}},
	{"ignored-send", func(d Design) bool { return !d.Outbox }, []string{ignoredError, skippedRecord}},
	{"endless-lease", func(d Design) bool { return d.Charge == "lease" }, nil},
	{"timer-in-memory", func(d Design) bool { return d.Charge == "timer" }, []string{ackFirst}},
	{"no-release", func(d Design) bool { return d.Charge == "saga" && d.Balance }, nil},
	{"repeat-without-fee", func(d Design) bool { return !d.Outbox && d.Charge != "saga" }, nil},
	{"counted-twice", func(d Design) bool { return d.View == "sums" || d.View == "periods" }, []string{notIdempotent}},
	{"late-update", func(d Design) bool { return d.View == "latest" }, []string{ackFirst, ignoredError, skippedRecord}},
	{"first-of-batch", func(d Design) bool { return d.View == "export" }, []string{ignoredError, skippedRecord}},
	{"history-in-memory", func(d Design) bool { return d.Histories }, nil},
}

// Compose draws an application. The mistake is drawn last, so a seed gives the same patterns with and without one.
func Compose(seed uint64, hasMistake bool) Design {
	random := rand.New(rand.NewPCG(seed, 111))
	oneIn := func(count int) bool { return random.IntN(count) == 0 }
	oneOf := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	d := Design{
		Broker:    []string{"kafka", "rabbitmq", "activemq"}[seed%3],
		Store:     oneOf("postgres", "redis"),
		Input:     oneOf("message", "message", "message", "request"),
		Charge:    oneOf(charges...),
		Inbox:     oneIn(3),
		Outbox:    oneIn(2),
		Batches:   oneIn(3),
		Balance:   oneIn(2),
		CrashOnly: oneIn(3),
		TrueNames: []string{},
	}
	d.Outbox = d.Outbox || d.Input == "request" || d.hasWorker()
	if d.Input == "message" {
		d.View = oneOf("", "", "sums", "latest", "periods", "export")
	}
	d.Batches = d.Batches || d.View == "export"
	// Learning derives no totals from histories.
	d.Histories = d.Input == "message" && d.View == "" && !d.Balance
	d.OwnTraffic = d.Input == "message" && oneIn(3)
	d.RandomValues = oneIn(3)
	d.Shape = oneOf("json", "nested", "text")
	for hasMistake && d.Mistake == "" {
		if mistake := mistakes[random.IntN(len(mistakes))]; mistake.applies(d) {
			d.Mistake, d.TrueNames = mistake.name, append(d.TrueNames, mistake.trueNames...)
		}
	}
	return d
}

// hasWorker says whether a worker finds the orders in the store, after their messages are acknowledged.
func (d Design) hasWorker() bool { return slices.Contains([]string{"lease", "timer"}, d.Charge) }

// hasDetour says whether an order whose charge has failed comes back through another queue.
func (d Design) hasDetour() bool {
	return slices.Contains([]string{"retry-queue", "dead-letters"}, d.Charge)
}
