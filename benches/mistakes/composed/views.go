package main

import (
	"bytes"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"example.org/mistakes/internal/app"
)

const (
	periodSeconds = 10
	// updateDelay is the time after which the mistake "late-update" repeats an update that has failed.
	updateDelay = 5 * time.Second
)

// updateView adds a batch of new orders to the design's view.
func updateView(orders []Order) {
	if design.View == "export" {
		export(orders)
		return
	}
	isOnce := design.Mistake != "counted-twice"
	for _, order := range orders {
		switch design.View {
		case "sums":
			insist(func() error { return store.Add(order.ID, order.Customer, order.Amount, isOnce) })
		case "periods":
			period := fmt.Sprint("from-", time.Now().Unix()/periodSeconds*periodSeconds)
			insist(func() error { return store.Add(order.ID, period, 1, isOnce) })
		case "latest":
			keepLatest(order)
		}
	}
}

// keepLatest stores the amount of a customer's latest order. The number in an id gives the order of the orders.
func keepLatest(order Order) {
	if design.Mistake != "late-update" {
		version, _ := strconv.ParseInt(strings.TrimPrefix(order.ID, "o-"), 10, 64)
		insist(func() error { return store.SetLatest(order.Customer, order.Amount, version) })
		return
	}
	update := func() error { return store.SetLatest(order.Customer, order.Amount, time.Now().UnixMilli()) }
	if update() != nil {
		time.AfterFunc(updateDelay, func() { app.Retry(update) })
	}
}

// export sends a batch in one request, with a line for each order.
func export(orders []Order) {
	post := func(orders []Order) error {
		var lines bytes.Buffer
		for _, order := range orders {
			lines.Write(append(order.json(), '\n'))
		}
		return app.Post(os.Getenv("PAYMENTS_URL")+"/export", lines.Bytes())
	}
	if len(orders) == 0 {
		return
	}
	if design.Mistake == "first-of-batch" {
		err := post(orders)
		if err == nil {
			return
		}
		log.Print(err)
		orders = orders[:1]
	}
	insist(func() error { return post(orders) })
}
