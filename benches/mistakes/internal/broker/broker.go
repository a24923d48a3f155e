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

// ErrReject is the result with which a Handler rejects its messages without requeue. Kafka's consumer groups cannot reject.
var ErrReject = errors.New("the messages are rejected")

// Options give up guarantees. The zero value is safe.
type Options struct {
	// WithoutConfirms lets Send return without waiting for the broker.
	WithoutConfirms bool
	// AutoAcknowledge lets a queue remove each message when it is delivered. Kafka ignores it.
	AutoAcknowledge bool
}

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
func New(system string, options Options) Broker {
	switch system {
	case "kafka":
		if options.WithoutConfirms {
			return kafka{app.Must(kgo.NewClient(KafkaSeeds(), kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck())))}
		}
		return kafka{app.Must(kgo.NewClient(KafkaSeeds(), kgo.AllowIdempotentProduceCancellation()))}
	case "rabbitmq":
		return &rabbitMQ{options: options}
	default:
		return &activeMQ{options: options}
	}
}

type kafka struct{ producer *kgo.Client }

// KafkaSeeds names the brokers at KAFKA_BOOTSTRAP.
func KafkaSeeds() kgo.Opt {
	return kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP"), ",")...)
}

// KafkaGroup returns the options of a member of the group that reads the topic and has its name.
func KafkaGroup(topic string, more ...kgo.Opt) []kgo.Opt {
	return append(more, KafkaSeeds(), kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic), kgo.SessionTimeout(10*time.Second))
}

func (k kafka) Send(topic string, body []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return k.producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: body}).FirstErr()
}

func (kafka) Consume(ctx context.Context, topic string, size int, handle Handler) error {
	client := app.Must(kgo.NewClient(KafkaGroup(topic, kgo.DisableAutoCommit())...))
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
	options    Options
	mutex      sync.Mutex
	connection *amqp091.Connection
	channel    *amqp091.Channel
}

func (r *rabbitMQ) openChannel() (*amqp091.Connection, *amqp091.Channel, error) {
	connection, err := amqp091.Dial(os.Getenv("AMQP_URL"))
	if err != nil {
		return nil, nil, err
	}
	channel, err := connection.Channel()
	if err == nil && !r.options.WithoutConfirms {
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
		if r.connection, r.channel, err = r.openChannel(); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	message := amqp091.Publishing{DeliveryMode: amqp091.Persistent, Body: body}
	if confirm, err := r.channel.PublishWithDeferredConfirmWithContext(ctx, "", queue, false, false, message); err == nil {
		if r.options.WithoutConfirms {
			return nil
		}
		if isConfirmed, _ := confirm.WaitContext(ctx); isConfirmed {
			return nil
		}
	}
	go r.connection.Close()
	r.connection = nil
	return errors.New("the message was not confirmed")
}

func (r *rabbitMQ) Consume(ctx context.Context, queue string, size int, handle Handler) error {
	connection, channel, err := r.openChannel()
	if err != nil {
		return err
	}
	defer func() { go connection.Close() }()
	if err := channel.Qos(10, 0, false); err != nil {
		return err
	}
	deliveries, err := channel.ConsumeWithContext(ctx, queue, "", r.options.AutoAcknowledge, false, false, false, nil)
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
		err := handle(bodies, func() error { return last.Ack(true) })
		if err == ErrReject {
			err = last.Nack(true, false)
		}
		if err != nil {
			return err
		}
	}
	return errors.New("the subscription has ended")
}

type activeMQ struct {
	options    Options
	publishers sync.Map
}

func (a *activeMQ) Send(queue string, body []byte) error {
	publisher, _ := a.publishers.LoadOrStore(queue, &activemq.Publisher{Queue: queue, IsPresettled: a.options.WithoutConfirms})
	return publisher.(*activemq.Publisher).Publish(body)
}

func (a *activeMQ) Consume(ctx context.Context, queue string, size int, handle Handler) error {
	options := amqp.ReceiverOptions{Credit: 10}
	if a.options.AutoAcknowledge {
		options.RequestedSenderSettleMode = amqp.SenderSettleModeSettled.Ptr()
	}
	var receiver *amqp.Receiver
	connection, err := activemq.Connect(ctx, func(ctx context.Context, session *amqp.Session) (err error) {
		receiver, err = session.NewReceiver(ctx, queue, &options)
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
		if err = handle(bodies, acknowledge); err == ErrReject {
			err = nil
			for index := 0; err == nil && index < len(messages); index++ {
				err = receiver.RejectMessage(context.Background(), messages[index], nil)
			}
		}
		if err != nil {
			return err
		}
	}
}
