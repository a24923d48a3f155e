package main

import (
	"crypto/rand"
	"fmt"

	"github.com/gomodule/redigo/redis"

	"example.org/mistakes/internal/app"
	"example.org/mistakes/internal/store"
)

// Parts of scripts. A script is a transaction, in which ARGV[1] is the order's id and ARGV[2] the order.
const (
	appendRow = `redis.call('RPUSH', 'rows', ARGV[2]) `
	// The hash is the unique index of the list.
	uniqueRow = `if redis.call('HSETNX', 'index', ARGV[1], 1) == 1 then ` + appendRow + `end `
	setKey    = `redis.call('SET', 'done:' .. ARGV[1], 1) `
	// The id is the unique key of a balance.
	addToBalance = `redis.call('HINCRBY', 'balances', ARGV[1], 25) `
)

func eval(order []byte, script string, more ...any) error {
	_, err := store.Do("EVAL", append([]any{script + "return 1", 0, app.OrderID(order), order}, more...)...)
	return err
}

// effect returns the script that writes the output.
func effect() string {
	if *output == "balance" {
		return addToBalance
	}
	return appendRow
}

func save(order []byte) error {
	_, err := store.Do("SADD", "orders", order)
	return err
}

func writeUniqueRow(order []byte) error {
	if *output == "balance" {
		return eval(order, addToBalance)
	}
	return eval(order, uniqueRow)
}

// ---- deduplication keys

func keyOf(order []byte) string { return "done:" + app.OrderID(order) }

func markDone(order []byte) error {
	_, err := store.Do("SET", keyOf(order), 1)
	return err
}

func keyFirst(order []byte, finish func() error) error {
	var isNew bool
	app.Retry(func() (err error) { isNew, err = redis.Bool(store.Do("SETNX", keyOf(order), 1)); return err })
	if isNew {
		insist(write, order)
	}
	return finish()
}

func keyLast(order []byte, finish func() error) error {
	var isDone bool
	app.Retry(func() (err error) { isDone, err = redis.Bool(store.Do("EXISTS", keyOf(order))); return err })
	if !isDone {
		insist(write, order)
		insist(markDone, order)
	}
	return finish()
}

func writeWithKey(order []byte) error {
	return eval(order, `if redis.call('SETNX', 'done:' .. ARGV[1], 1) == 1 then `+effect()+`end `)
}

// ---- locks

// underLock returns the handler that takes the order's lock for 30 s, and calls book unless the order is done.
// Each holder of a lock gets a higher token.
func underLock(book func(order []byte, token int) error) Handler {
	const release = `if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end return 1`
	return retrying(func(order []byte) error {
		id, owner := app.OrderID(order), rand.Text()
		if _, err := redis.String(store.Do("SET", "lock:"+id, owner, "NX", "EX", 30)); err != nil {
			return fmt.Errorf("cannot take the lock of %s: %w", id, err)
		}
		defer store.Do("EVAL", release, 1, "lock:"+id, owner)
		token, err := redis.Int(store.Do("HINCRBY", "tokens", id, 1))
		if err != nil {
			return err
		}
		if isDone, err := redis.Bool(store.Do("EXISTS", keyOf(order))); err != nil || isDone {
			return err
		}
		return book(order, token)
	})
}

func writeUnfenced(order []byte, _ int) error {
	if *output == "charge" {
		return runSteps(order, []Step{charge, markDone})
	}
	return eval(order, effect()+setKey)
}

func writeWithToken(order []byte, token int) error {
	const fence = `if redis.call('HGET', 'tokens', ARGV[1]) ~= ARGV[3] then return redis.error_reply('the token is stale') end `
	return eval(order, fence+effect()+setKey, token)
}

// ---- the outbox

// withOutbox returns the behavior that stores each order with its entry in the outbox, and relays the entries with these steps.
func withOutbox(relay ...Step) func() {
	return func() {
		go store.PollOutbox(func(order []byte) error { return runSteps(order, relay) })
		with(attemptOnce(store.SaveWithOutbox))()
	}
}

// markSent keeps the entry, in another set.
func markSent(order []byte) error {
	_, err := store.Do("SMOVE", "outbox", "sent", order)
	return err
}
