// kafka-go: commits an order after its invoice is stored.
package main

import (
	"context"
	"log"
	"os"
	"strings"

	"github.com/segmentio/kafka-go"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	ctx, servers := context.Background(), strings.Split(os.Getenv("KAFKA_BOOTSTRAP"), ",")
	orders := kafka.NewReader(kafka.ReaderConfig{Brokers: servers, GroupID: "billing", Topic: "orders", ErrorLogger: log.Default()})
	invoices := &kafka.Writer{Addr: kafka.TCP(servers...), Topic: "invoices", Balancer: &kafka.Hash{}, RequiredAcks: kafka.RequireAll, BatchSize: 1}
	for {
		order, err := orders.FetchMessage(ctx)
		must(err)
		must(invoices.WriteMessages(ctx, kafka.Message{Key: order.Key, Value: order.Value}))
		must(orders.CommitMessages(ctx, order))
	}
}
