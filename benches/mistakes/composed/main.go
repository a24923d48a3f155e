// Stores, charges and invoices orders, with the patterns that a seed composes. README.md describes them.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"log"
	"net/http"
	"os"
	"time"

	"example.org/mistakes/internal/app"
	brokers "example.org/mistakes/internal/broker"
)

// Order is the body of every message and request.
type Order struct {
	ID       string `json:"id"`
	Customer string `json:"customer,omitempty"`
	Amount   int    `json:"amount"`
	// Type is "rated" or "ping" in a message that places no order.
	Type string `json:"type,omitempty"`
	// Gateway is set only in a charge.
	Gateway string `json:"gateway,omitempty"`
	// Fee is set only in an invoice.
	Fee     int `json:"fee,omitempty"`
	Attempt int `json:"attempt,omitempty"`
	// Due is the time of the next attempt, in seconds since 1970.
	Due int64 `json:"due,omitempty"`
}

const (
	retryDelay     = 20 * time.Second
	replayInterval = 60 * time.Second
	replayTime     = 15 * time.Second
	leaseTime      = 200 * time.Second
	timerDelay     = 8 * time.Second
	sagaAttempts   = 3
	maxTextBytes   = 100
)

var (
	design Design
	broker brokers.Broker
	store  Store
)

func (order Order) json() []byte { return app.Must(json.Marshal(order)) }

// parseOrder refuses an order that could never be stored.
func parseOrder(body []byte) (order Order, err error) {
	if err = json.Unmarshal(body, &order); err == nil && (order.ID == "" || len(order.ID+order.Customer) > maxTextBytes) {
		err = errors.New("the order has no id, or a text that is too long")
	}
	return order, err
}

// insist returns once the attempt has succeeded. A crash-only application exits at its first error.
func insist(attempt func() error) {
	if design.CrashOnly {
		app.Check(attempt())
	} else {
		app.Retry(attempt)
	}
}

func send(queue string, order Order) {
	insist(func() error { return publish(queue, order.json()) })
}

// consume acknowledges each order, or each batch, after handle has returned.
func consume(ctx context.Context, queue string, handle func(Order)) {
	size := 1
	if design.Batches {
		size = 5
	}
	handleBatch := func(bodies [][]byte, acknowledge func() error) error {
		isFirst := design.Mistake == "ack-first" && queue == "orders"
		if isFirst {
			if err := acknowledge(); err != nil {
				return err
			}
		}
		var orders, newOrders []Order
		for _, body := range bodies {
			order, err := parseOrder(body)
			if err != nil {
				log.Print("skipping an invalid order: ", err)
				continue
			}
			if queue == "orders" && handleEvent(order) {
				continue
			}
			orders = append(orders, order)
			if queue == "orders" && order.Attempt == 0 {
				newOrders = append(newOrders, order)
			}
		}
		updateView(newOrders)
		for _, order := range orders {
			handle(order)
		}
		if isFirst {
			return nil
		}
		return acknowledge()
	}
	insist(func() error {
		if err := broker.Consume(ctx, queue, size, handleBatch); ctx.Err() == nil {
			return err
		}
		return nil
	})
}

// place stores an order unless it is known, together with the message for the queue `next`, if there is one.
func place(order Order, next string) (isNew bool, err error) {
	due := time.Now()
	if design.Charge == "timer" {
		due = due.Add(timerDelay)
	}
	if design.Mistake == "stock-twice" {
		if err := store.TakeStock(); err != nil {
			return false, err
		}
	}
	return store.Place(order, due, design.Balance && design.Mistake != "stock-twice", next)
}

func handleOrder(order Order) {
	if design.Input == "message" && order.Attempt == 0 {
		var isNew bool
		insist(func() (err error) { isNew, err = place(order, ""); return err })
		if !isNew && design.Mistake == "skip-known" {
			return
		}
	}
	switch design.Charge {
	case "retries":
		if design.Mistake == "ignored-charge" {
			log.Print(charge(order))
		} else {
			insist(func() error { return charge(order) })
		}
		finish(order)
	case "retry-queue", "dead-letters":
		chargeOrDivert(order)
	case "saga":
		chargeOrCancel(order)
	case "request-reply":
		send("charges", order)
	case "timer":
		if design.Mistake == "timer-in-memory" {
			time.AfterFunc(timerDelay, func() { insist(func() error { return charge(order) }); finish(order) })
		}
	}
}

func charge(order Order) error {
	return app.Charge(Order{ID: order.ID, Amount: order.Amount, Gateway: gateway()}.json())
}

func chargeOrDivert(order Order) {
	if err := charge(order); err == nil {
		finish(order)
	} else if design.Mistake != "one-retry" || order.Attempt == 0 {
		order.Attempt, order.Due = order.Attempt+1, time.Now().Add(retryDelay).Unix()
		send(map[string]string{"retry-queue": "orders.retry", "dead-letters": "orders.dead"}[design.Charge], order)
	}
}

func chargeOrCancel(order Order) {
	var status string
	insist(func() (err error) { status, err = store.Status(order.ID); return err })
	for attempt := 1; status == "placed"; attempt++ {
		if charge(order) == nil {
			status = finish(order)
		} else if time.Sleep(time.Second); attempt == sagaAttempts {
			isReleased := design.Balance && design.Mistake != "no-release"
			insist(func() (err error) { status, err = store.Cancel(order.ID, isReleased); return err })
		}
	}
	if status == "cancelled" {
		insist(func() error { return app.Post(os.Getenv("PAYMENTS_URL")+"/voids", order.json()) })
	} else if !design.Outbox && design.Mistake != "invoice-once" {
		invoice(order)
	}
}

// finish marks a charged order as paid unless it is cancelled, and returns its status.
func finish(order Order) (status string) {
	order = Order{ID: order.ID, Amount: order.Amount}
	var hasChanged bool
	insist(func() (err error) {
		status, hasChanged, err = store.Pay(order, design.Outbox, design.Mistake == "paid-twice")
		return err
	})
	switch {
	case design.Outbox || status != "paid":
	case design.Mistake == "invoice-once":
		if hasChanged {
			invoice(order)
		}
	case design.Mistake == "repeat-without-fee" && !hasChanged:
		send("invoices", order)
	case design.Charge != "saga":
		invoice(order)
	}
	return status
}

func invoice(order Order) {
	order = Order{ID: order.ID, Amount: order.Amount, Fee: order.Amount/3 + 1}
	if design.Mistake == "ignored-send" {
		log.Print(publish("invoices", order.json()))
	} else {
		send("invoices", order)
	}
}

func relayOutbox() {
	for range time.Tick(2 * time.Second) {
		var entries []Entry
		insist(func() (err error) { entries, err = store.Outbox(); return err })
		for _, entry := range entries {
			steps := []func() error{
				func() error { return publish(entry.Queue, []byte(entry.Body)) },
				func() error { return store.MarkSent(entry) },
			}
			if design.Mistake == "marked-first" {
				steps[0], steps[1] = steps[1], steps[0]
			}
			insist(steps[0])
			insist(steps[1])
		}
	}
}

// work claims the orders that are due. An order whose charge fails stays under its lease.
func work() {
	lease := leaseTime
	if design.Mistake == "endless-lease" {
		lease = 10_000 * time.Hour
	}
	for range time.Tick(2 * time.Second) {
		var orders []Order
		insist(func() (err error) { orders, err = store.Claim(time.Now(), lease); return err })
		for _, order := range orders {
			if charge(order) == nil {
				finish(order)
			}
		}
	}
}

// retryWhenDue takes the place of the time to live that returns a message on RabbitMQ.
func retryWhenDue(order Order) {
	time.Sleep(time.Until(time.Unix(order.Due, 0)))
	send("orders", order)
}

func replayDeadLetters() {
	for range time.Tick(replayInterval) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), replayTime)
		consume(ctx, "orders.dead", func(order Order) {
			// An order that fails again at once must not circle for the rest of the replay.
			if time.Unix(order.Due, 0).Add(-retryDelay).After(began) {
				<-ctx.Done()
			}
			send("orders", order)
		})
		cancel()
	}
}

func serveOrders() {
	next := "orders"
	if design.hasWorker() && design.Mistake != "timer-in-memory" {
		next = ""
	}
	http.HandleFunc("POST /orders", func(response http.ResponseWriter, request *http.Request) {
		body, _ := io.ReadAll(request.Body)
		if order, err := parseOrder(body); err != nil {
			http.Error(response, err.Error(), http.StatusBadRequest)
		} else if _, err := place(order, next); err != nil {
			http.Error(response, err.Error(), http.StatusServiceUnavailable)
		} else {
			response.Write(order.json())
		}
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func main() {
	seed := flag.Uint64("seed", 1, "the seed that composes the application")
	hasMistake := flag.Bool("mistake", false, "plant one mistake")
	describes := flag.Bool("describe", false, "print the design as JSON, and exit")
	flag.Parse()
	if design = Compose(*seed, *hasMistake); *describes {
		app.Check(json.NewEncoder(os.Stdout).Encode(design))
		return
	}
	broker, store = brokers.New(design.Broker, brokers.Options{}), NewStore(design.Store, design.Inbox)
	ctx := context.Background()
	if design.Outbox {
		go relayOutbox()
	}
	if design.OwnTraffic {
		go ping()
	}
	if design.Input == "request" {
		go serveOrders()
	}
	switch {
	case design.hasWorker() && design.Mistake != "timer-in-memory":
		go work()
	case design.Charge == "dead-letters":
		go replayDeadLetters()
	case design.Charge == "retry-queue" && design.Broker != "rabbitmq":
		go consume(ctx, "orders.retry", retryWhenDue)
	case design.Charge == "request-reply":
		go consume(ctx, "charges", func(order Order) { insist(func() error { return charge(order) }); send("charged", order) })
		go consume(ctx, "charged", func(order Order) { finish(order) })
	}
	consume(ctx, "orders", handleOrder)
}
