package main

import (
	"context"
	"log"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"example.org/mistakes/internal/app"
	brokers "example.org/mistakes/internal/broker"
)

func poll(client *kgo.Client) []*kgo.Record {
	fetches := client.PollFetches(context.Background())
	fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
	return fetches.Records()
}

// newTimerClient returns a consumer that commits the marked offsets each second.
func newTimerClient() *kgo.Client {
	return app.Must(kgo.NewClient(brokers.KafkaGroup("orders", kgo.AutoCommitMarks(), kgo.AutoCommitInterval(time.Second))...))
}

func commitOnTimer(handle Handler) {
	client := newTimerClient()
	for {
		for _, record := range poll(client) {
			app.Check(handle(record.Value, func() error { client.MarkCommitRecords(record); return nil }))
		}
	}
}

// workInPool works on up to eight orders at a time. A worker marks its own record, or the finished ones before the first that is not.
func workInPool(marksPrefix bool) {
	client, slots := newTimerClient(), make(chan struct{}, 8)
	var mutex sync.Mutex
	unmarked, isFinished := map[int32][]*kgo.Record{}, map[*kgo.Record]bool{}
	markPrefix := func(record *kgo.Record) {
		mutex.Lock()
		defer mutex.Unlock()
		isFinished[record] = true
		records := unmarked[record.Partition]
		for ; len(records) > 0 && isFinished[records[0]]; records = records[1:] {
			client.MarkCommitRecords(records[0])
			delete(isFinished, records[0])
		}
		unmarked[record.Partition] = records
	}
	for {
		for _, record := range poll(client) {
			slots <- struct{}{}
			mutex.Lock()
			unmarked[record.Partition] = append(unmarked[record.Partition], record)
			mutex.Unlock()
			go func() {
				if insist(write, record.Value); marksPrefix {
					markPrefix(record)
				} else {
					client.MarkCommitRecords(record)
				}
				<-slots
			}()
		}
	}
}

// publishInTransactions exits at any error. The next process aborts the open transaction.
func publishInTransactions() {
	ctx := context.Background()
	session := app.Must(kgo.NewGroupTransactSession(brokers.KafkaGroup("orders", kgo.TransactionalID(os.Getenv("INSTANCE")))...))
	// Offsets cannot be fetched while a transaction of the last process is open.
	app.Retry(func() error { _, _, err := session.Client().ProducerID(ctx); return err })
	for {
		orders := poll(session.Client())
		app.Check(session.Begin())
		for _, order := range orders {
			app.Check(session.ProduceSync(ctx, &kgo.Record{Topic: "invoices", Value: app.Invoice(order.Value)}).FirstErr())
		}
		app.Must(session.End(ctx, kgo.TryCommit))
	}
}

func consumeInShareGroup(handle Handler) {
	client := app.Must(kgo.NewClient(brokers.KafkaSeeds(), kgo.ShareGroup("orders"), kgo.ConsumeTopics("orders")))
	for {
		for _, record := range poll(client) {
			if err := handle(record.Value, func() error { record.Ack(kgo.AckAccept); return nil }); err == brokers.ErrReject {
				record.Ack(kgo.AckReject)
			} else {
				app.Check(err)
			}
		}
		app.Check(client.FlushAcks(context.Background()))
	}
}
