// franz-go: commits the orders of a poll after their invoices are stored.
package main

import (
	"context"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	ctx, servers := context.Background(), strings.Split(os.Getenv("KAFKA_BOOTSTRAP"), ",")
	client, err := kgo.NewClient(kgo.SeedBrokers(servers...), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	must(err)
	for {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { must(err) })
		orders := fetches.Records()
		for _, order := range orders {
			must(client.ProduceSync(ctx, &kgo.Record{Topic: "invoices", Key: order.Key, Value: order.Value}).FirstErr())
		}
		must(client.CommitRecords(ctx, orders...))
	}
}
