// Charges each order.
package main

import (
	"context"
	"log"
	"time"

	"example.org/mistakes/internal/activemq"
	"example.org/mistakes/internal/app"
)

func main() {
	ctx := context.Background()
	receiver := activemq.Receiver("orders")
	for {
		order, err := receiver.Receive(ctx, nil)
		if err != nil {
			log.Print(err)
			time.Sleep(time.Second)
			if app.Fixed {
				receiver = activemq.Receiver("orders")
			}
			continue
		}
		app.Retry(func() error { return app.Charge(activemq.Body(order)) })
		if err := receiver.AcceptMessage(ctx, order); err != nil {
			log.Print(err)
		}
	}
}
