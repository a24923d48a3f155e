package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"example.org/mistakes/internal/app"
)

const pingInterval = 3 * time.Second

// amounts has the amount of each order that this process has seen, for the mistake "history-in-memory".
var amounts sync.Map

// handleEvent handles a message that places no order, and says whether it was one.
func handleEvent(event Order) bool {
	switch event.Type {
	case "ping":
	case "rated":
		if design.Mistake == "history-in-memory" {
			amount, _ := amounts.LoadOrStore(event.ID, 0)
			event.Amount = amount.(int)
		}
		send("ratings", event)
	default:
		amounts.Store(event.ID, event.Amount)
		return false
	}
	return true
}

// ping sends messages to the application's own input. Their ids repeat after a restart.
func ping() {
	for number := 0; ; number++ {
		time.Sleep(pingInterval)
		send("orders", Order{ID: fmt.Sprint("ping-", number), Type: "ping"})
	}
}

// gateway is empty unless the design has random values.
func gateway() string {
	if !design.RandomValues {
		return ""
	}
	return []string{"north", "south", "west"}[rand.IntN(3)]
}

// publish gives an invoice the design's shape, and sends any other body as it is.
func publish(queue string, body []byte) error {
	if queue != "invoices" || design.Shape == "json" {
		return broker.Send(queue, body)
	}
	invoice := app.Must(parseOrder(body))
	if design.Shape == "text" {
		return broker.Send(queue, fmt.Appendf(nil, "Invoice for order %s: %d euros, and a fee of %d", invoice.ID, invoice.Amount, invoice.Fee))
	}
	return broker.Send(queue, app.Must(json.Marshal(map[string]any{"subject": "orders/" + invoice.ID, "data": map[string]int{"total": invoice.Amount, "fee": invoice.Fee}})))
}
