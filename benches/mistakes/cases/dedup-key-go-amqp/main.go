// Books each order once in a ledger.
package main

import (
	"context"
	"os"
	"time"

	"github.com/jackc/pgx/v5"

	"example.org/mistakes/internal/activemq"
	"example.org/mistakes/internal/app"
)

// book exits on an error, which rolls an open transaction back.
func book(db *pgx.Conn, id string) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if app.Fixed {
		app.Must(db.Exec(ctx, "begin"))
	}
	var isProcessed bool
	app.Check(db.QueryRow(ctx, "select exists (select from processed where id = $1)", id).Scan(&isProcessed))
	if !isProcessed {
		app.Must(db.Exec(ctx, "insert into ledger (id) values ($1)", id))
		app.Must(db.Exec(ctx, "insert into processed (id) values ($1)", id))
	}
	if app.Fixed {
		app.Must(db.Exec(ctx, "commit"))
	}
}

func main() {
	ctx := context.Background()
	var db *pgx.Conn
	app.Retry(func() (err error) {
		options := "?connect_timeout=10&idle_in_transaction_session_timeout=30s"
		db, err = pgx.Connect(ctx, os.Getenv("DATABASE_URL")+options)
		return err
	})
	receiver := activemq.Receiver("orders")
	for {
		order := app.Must(receiver.Receive(ctx, nil))
		book(db, app.OrderID(activemq.Body(order)))
		app.Check(receiver.AcceptMessage(ctx, order))
	}
}
