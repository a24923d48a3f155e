package main

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
)

// postgres has one connection, which is opened again after an error.
type postgres struct {
	hasInbox   bool
	mutex      sync.Mutex
	connection *pgx.Conn
}

// transaction keeps its first error, and then does nothing more.
type transaction struct {
	ctx context.Context
	tx  pgx.Tx
	err error
}

func newPostgres(hasInbox bool) *postgres { return &postgres{hasInbox: hasInbox} }

// changes runs a statement, and says whether it has changed a row.
func (t *transaction) changes(statement string, arguments ...any) bool {
	if t.err != nil {
		return false
	}
	tag, err := t.tx.Exec(t.ctx, statement, arguments...)
	t.err = err
	return tag.RowsAffected() > 0
}

func (t *transaction) status(id string) (status string) {
	if t.err == nil {
		t.err = t.tx.QueryRow(t.ctx, "select status from orders where id = $1", id).Scan(&status)
	}
	return status
}

func collect[T any](t *transaction, statement string, arguments ...any) (all []T) {
	rows, _ := t.tx.Query(t.ctx, statement, arguments...)
	all, t.err = pgx.CollectRows(rows, pgx.RowToStructByNameLax[T])
	return all
}

func (p *postgres) run(body func(*transaction)) (err error) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if p.connection == nil {
		if p.connection, err = pgx.Connect(ctx, os.Getenv("DATABASE_URL")+"?idle_in_transaction_session_timeout=20s"); err != nil {
			return err
		}
	}
	err = pgx.BeginFunc(ctx, p.connection, func(tx pgx.Tx) error {
		t := transaction{ctx: ctx, tx: tx}
		body(&t)
		return t.err
	})
	if err != nil {
		p.connection.Close(ctx)
		p.connection = nil
	}
	return err
}

const addToOutbox = "insert into outbox (queue, body) values ($1, $2) on conflict do nothing"

func (p *postgres) Place(order Order, due time.Time, takesStock bool, next string) (isNew bool, err error) {
	err = p.run(func(t *transaction) {
		isNew = (!p.hasInbox || t.changes("insert into inbox (id) values ($1) on conflict do nothing", order.ID)) &&
			t.changes("insert into orders (id, amount, due) values ($1, $2, $3) on conflict do nothing", order.ID, order.Amount, due)
		if isNew && takesStock {
			t.changes("update stock set units = units - 1")
		}
		if isNew && next != "" {
			t.changes(addToOutbox, next, string(order.json()))
		}
	})
	return isNew, err
}

func (p *postgres) TakeStock() error {
	return p.run(func(t *transaction) { t.changes("update stock set units = units - 1") })
}

func (p *postgres) Status(id string) (status string, err error) {
	err = p.run(func(t *transaction) { status = t.status(id) })
	return status, err
}

func (p *postgres) Pay(order Order, hasInvoice, again bool) (status string, hasChanged bool, err error) {
	statement := "update orders set status = 'paid', paid = paid + $2, paid_at = now() where id = $1"
	if !again {
		statement += " and status = 'placed'"
	}
	err = p.run(func(t *transaction) {
		if status, hasChanged = "paid", t.changes(statement, order.ID, order.Amount); !hasChanged {
			status = t.status(order.ID)
		} else if hasInvoice {
			t.changes(addToOutbox, "invoices", string(order.json()))
		}
	})
	return status, hasChanged, err
}

func (p *postgres) Cancel(id string, releasesStock bool) (status string, err error) {
	err = p.run(func(t *transaction) {
		if t.changes("update orders set status = 'cancelled' where id = $1 and status = 'placed'", id) && releasesStock {
			t.changes("update stock set units = units + 1")
		}
		status = t.status(id)
	})
	return status, err
}

func (p *postgres) Claim(now time.Time, lease time.Duration) (orders []Order, err error) {
	const statement = "update orders set due = $2 where status = 'placed' and due <= $1 returning id, amount"
	err = p.run(func(t *transaction) { orders = collect[Order](t, statement, now, now.Add(lease)) })
	return orders, err
}

func (p *postgres) Outbox() (entries []Entry, err error) {
	err = p.run(func(t *transaction) { entries = collect[Entry](t, "select queue, body from outbox") })
	return entries, err
}

func (p *postgres) MarkSent(entry Entry) error {
	return p.run(func(t *transaction) {
		t.changes("delete from outbox where queue = $1 and body = $2", entry.Queue, entry.Body)
	})
}

func (p *postgres) Add(id, name string, amount int, isOnce bool) error {
	return p.run(func(t *transaction) {
		if t.changes("insert into counted (id) values ($1) on conflict do nothing", id) || !isOnce {
			t.changes("insert into totals values ($1, $2) on conflict (name) do update set total = totals.total + $2", name, amount)
		}
	})
}

func (p *postgres) SetLatest(customer string, amount int, version int64) error {
	const statement = `insert into latest values ($1, $2, $3)
		on conflict (customer) do update set amount = $2, version = $3 where latest.version <= $3`
	return p.run(func(t *transaction) { t.changes(statement, customer, amount, version) })
}
