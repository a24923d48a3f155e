// Package broker gives Kafka, RabbitMQ and ActiveMQ one interface.
package broker

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/Azure/go-amqp"
	"github.com/rabbitmq/amqp091-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"example.org/mistakes/internal/activemq"
	"example.org/mistakes/internal/app"
)

const timeout = 15 * time.Second

// Handler gets a batch of messages, and the function that acknowledges them all.
type Handler func(bodies [][]byte, acknowledge func() error) error

// Broker is a topic or queue by each name.
type Broker interface {
	// Send returns nil once the broker has stored the message.
	Send(queue string, body []byte) error
	// Consume passes up to `size` messages at a time to handle, until an error occurs or the context ends.
	Consume(ctx context.Context, queue string, size int, handle Handler) error
}

// New returns the broker of a system: "kafka", "rabbitmq" or "activemq".
func New(system string) Broker {
	switch system {
	case "kafka":
		return kafka{app.Must(kgo.NewClient(seedBrokers(), kgo.AllowIdempotentProduceCancellation()))}
	case "rabbitmq":
		return &rabbitMQ{}
	default:
		return &activeMQ{}
	}
}

type kafka struct{ producer *kgo.Client }

func seedBrokers() kgo.Opt {
	return kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP"), ",")...)
}

func (k kafka) Send(topic string, body []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return k.producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: body}).FirstErr()
}

func (kafka) Consume(ctx context.Context, topic string, size int, handle Handler) error {
	client := app.Must(kgo.NewClient(seedBrokers(), kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic),
		kgo.DisableAutoCommit(), kgo.SessionTimeout(10*time.Second)))
	defer client.Close()
	for {
		fetches := client.PollRecords(ctx, size)
		if err := fetches.Err(); err != nil {
			return err
		}
		var bodies [][]byte
		fetches.EachRecord(func(record *kgo.Record) { bodies = append(bodies, record.Value) })
		if err := handle(bodies, func() error { return client.CommitRecords(context.Background(), fetches.Records()...) }); err != nil {
			return err
		}
	}
}

type rabbitMQ struct {
	mutex      sync.Mutex
	connection *amqp091.Connection
	channel    *amqp091.Channel
}

func openChannel() (*amqp091.Connection, *amqp091.Channel, error) {
	connection, err := amqp091.Dial(os.Getenv("AMQP_URL"))
	if err != nil {
		return nil, nil, err
	}
	channel, err := connection.Channel()
	if err == nil {
		err = channel.Confirm(false)
	}
	if err != nil {
		go connection.Close()
		return nil, nil, err
	}
	return connection, channel, nil
}

func (r *rabbitMQ) Send(queue string, body []byte) (err error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.connection == nil {
		if r.connection, r.channel, err = openChannel(); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	message := amqp091.Publishing{DeliveryMode: amqp091.Persistent, Body: body}
	if confirm, err := r.channel.PublishWithDeferredConfirmWithContext(ctx, "", queue, false, false, message); err == nil {
		if isConfirmed, _ := confirm.WaitContext(ctx); isConfirmed {
			return nil
		}
	}
	go r.connection.Close()
	r.connection = nil
	return errors.New("the message was not confirmed")
}

func (*rabbitMQ) Consume(ctx context.Context, queue string, size int, handle Handler) error {
	connection, channel, err := openChannel()
	if err != nil {
		return err
	}
	defer func() { go connection.Close() }()
	if err := channel.Qos(10, 0, false); err != nil {
		return err
	}
	deliveries, err := channel.ConsumeWithContext(ctx, queue, "", false, false, false, false, nil)
	if err != nil {
		return err
	}
	for last := range deliveries {
		bodies := [][]byte{last.Body}
		for isReady := true; isReady && len(bodies) < size; {
			select {
			case next, isOpen := <-deliveries:
				if isReady = isOpen; isOpen {
					last, bodies = next, append(bodies, next.Body)
				}
			case <-time.After(20 * time.Millisecond):
				isReady = false
			}
		}
		if err := handle(bodies, func() error { return last.Ack(true) }); err != nil {
			return err
		}
	}
	return errors.New("the subscription has ended")
}

type activeMQ struct{ publishers sync.Map }

func (a *activeMQ) Send(queue string, body []byte) error {
	publisher, _ := a.publishers.LoadOrStore(queue, &activemq.Publisher{Queue: queue})
	return publisher.(*activemq.Publisher).Publish(body)
}

func (*activeMQ) Consume(ctx context.Context, queue string, size int, handle Handler) error {
	var receiver *amqp.Receiver
	connection, err := activemq.Connect(ctx, func(ctx context.Context, session *amqp.Session) (err error) {
		receiver, err = session.NewReceiver(ctx, queue, &amqp.ReceiverOptions{Credit: 10})
		return err
	})
	if err != nil {
		return err
	}
	defer func() { go connection.Close() }()
	for {
		message, err := receiver.Receive(ctx, nil)
		if err != nil {
			return err
		}
		var messages []*amqp.Message
		var bodies [][]byte
		for message != nil {
			messages, bodies = append(messages, message), append(bodies, activemq.Body(message))
			if message = nil; len(messages) < size {
				message = receiver.Prefetched()
			}
		}
		acknowledge := func() (err error) {
			for index := 0; err == nil && index < len(messages); index++ {
				err = receiver.AcceptMessage(context.Background(), messages[index])
			}
			return err
		}
		if err := handle(bodies, acknowledge); err != nil {
			return err
		}
	}
}
