package main

import "time"

// Entry is a message in the outbox.
type Entry struct{ Queue, Body string }

// Store has the orders, the stock, the inbox and the outbox. Each method is one transaction.
type Store interface {
	// Place adds an order unless it is known. It then also takes one unit of stock, and adds a message for the queue `next`, if asked to.
	Place(order Order, due time.Time, takesStock bool, next string) (isNew bool, err error)
	TakeStock() error
	Status(id string) (string, error)
	// Pay adds the amount to an order that is placed, or with `again` also to a paid one.
	Pay(order Order, hasInvoice, again bool) (status string, hasChanged bool, err error)
	Cancel(id string, releasesStock bool) (status string, err error)
	// Claim returns the placed orders that are due, and puts them off by the lease.
	Claim(now time.Time, lease time.Duration) ([]Order, error)
	Outbox() ([]Entry, error)
	MarkSent(Entry) error
	// Add raises the total with this name. With `isOnce`, an id that has been counted changes nothing.
	Add(id, name string, amount int, isOnce bool) error
	// SetLatest replaces a customer's latest amount, unless that has a higher version.
	SetLatest(customer string, amount int, version int64) error
}

// NewStore returns a store that recognises a known order by its own row, or with `hasInbox` by a table of ids.
func NewStore(product string, hasInbox bool) Store {
	if product == "redis" {
		return redisStore{hasInbox}
	}
	return newPostgres(hasInbox)
}
