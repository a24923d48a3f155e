// Checkout charges each order through the HTTP API of a payment provider.
package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	brokers     = cmp.Or(os.Getenv("KAFKA_BOOTSTRAP"), "localhost:9092")
	paymentsURL = cmp.Or(os.Getenv("PAYMENTS_URL"), "http://localhost:8080")
	payments    = http.Client{Timeout: 2 * time.Second}
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()

	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(brokers, ",")...),
		kgo.ConsumerGroup("checkout"),
		kgo.ConsumeTopics("orders"),
		kgo.DisableAutoCommit(),
		kgo.SessionTimeout(6*time.Second),
		kgo.HeartbeatInterval(time.Second),
		kgo.FetchMinBytes(10_000),
		kgo.FetchMaxWait(time.Second),
	)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil && ctx.Err() == nil {
			log.Printf("cannot read orders: %v", err)
		}
		orders := fetches.Records()
		for _, order := range orders {
			if err := chargeWithRetries(ctx, order.Value); err != nil {
				break
			}
		}
		commit(client, orders)
	}
	log.Print("stopping")
}

// commit has a context of its own, so that it also works during a shutdown.
func commit(client *kgo.Client, orders []*kgo.Record) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := client.CommitRecords(ctx, orders...); err != nil {
		log.Printf("cannot commit: %v", err)
	}
}

// chargeWithRetries fails only if ctx is cancelled. The provider ignores a second charge with the same order id.
func chargeWithRetries(ctx context.Context, order []byte) error {
	for {
		err := charge(ctx, order)
		if err == nil {
			return nil
		}
		log.Printf("cannot charge %s: %v", order, err)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Second):
		}
	}
}

func charge(ctx context.Context, order []byte) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, paymentsURL+"/charges", bytes.NewReader(order))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := payments.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("status %s", response.Status)
	}
	return nil
}
