// sarama: bills the waiting orders of a partition together, and marks them when all invoices are stored.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/Shopify/sarama"
)

type billing struct{ invoices sarama.SyncProducer }

func (billing) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (billing) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (b billing) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for order := range claim.Messages() {
		batch := []*sarama.ProducerMessage{invoice(order)}
		time.Sleep(20 * time.Millisecond)
		for len(claim.Messages()) > 0 {
			order = <-claim.Messages()
			batch = append(batch, invoice(order))
		}
		must(b.invoices.SendMessages(batch))
		session.MarkMessage(order, "")
	}
	return nil
}

func invoice(order *sarama.ConsumerMessage) *sarama.ProducerMessage {
	return &sarama.ProducerMessage{Topic: "invoices", Key: sarama.ByteEncoder(order.Key), Value: sarama.ByteEncoder(order.Value)}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	servers := strings.Split(os.Getenv("KAFKA_BOOTSTRAP"), ",")
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.Retention = 24 * time.Hour // Otherwise old releases send OffsetCommit 1, which Kafka 4 has removed.
	invoices, err := sarama.NewSyncProducer(servers, config)
	must(err)
	orders, err := sarama.NewConsumerGroup(servers, "billing", config)
	must(err)
	for {
		must(orders.Consume(context.Background(), []string{"orders"}, billing{invoices}))
	}
}
