// sarama: writes an invoice and the offset of its order in one transaction, which the group's generation fences.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"sync"

	"github.com/IBM/sarama"
)

type billing struct {
	transaction sync.Mutex
	invoices    sarama.SyncProducer
}

func (*billing) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*billing) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (b *billing) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	member := sarama.NewConsumerGroupMetadataFromSession(session, "billing", nil)
	for order := range claim.Messages() {
		invoice := &sarama.ProducerMessage{Topic: "invoices", Key: sarama.ByteEncoder(order.Key), Value: sarama.ByteEncoder(order.Value)}
		b.transaction.Lock()
		must(b.invoices.BeginTxn())
		_, _, err := b.invoices.SendMessage(invoice)
		must(err)
		must(b.invoices.AddMessageToTxnWithGroupMetadata(order, member, nil))
		must(b.invoices.CommitTxn())
		b.transaction.Unlock()
	}
	return nil
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	servers := strings.Split(os.Getenv("KAFKA_BOOTSTRAP"), ",")
	host, err := os.Hostname()
	must(err)
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = true
	config.Producer.Transaction.ID = "billing-" + host
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = false
	invoices, err := sarama.NewSyncProducer(servers, config)
	must(err)
	orders, err := sarama.NewConsumerGroup(servers, "billing", config)
	must(err)
	for {
		must(orders.Consume(context.Background(), []string{"orders"}, &billing{invoices: invoices}))
	}
}
