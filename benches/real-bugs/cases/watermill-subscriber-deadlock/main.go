// Watermill, which reconnects by itself: acknowledges an order after the commit of its invoice.
package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-amqp/v2/pkg/amqp"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/rabbitmq/amqp091-go"
)

// The default marshaler cannot read the numeric headers of a quorum queue.
type bodyMarshaler struct{ amqp.DefaultMarshaler }

func (bodyMarshaler) Unmarshal(delivery amqp091.Delivery) (*message.Message, error) {
	return message.NewMessage(delivery.MessageId, delivery.Body), nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	logger := watermill.NewStdLogger(false, false)
	config := amqp.NewDurableQueueConfig(os.Getenv("AMQP_URL"))
	config.Queue.Arguments = amqp091.Table{"x-queue-type": "quorum"}
	config.Marshaler = bodyMarshaler{}
	config.Publish.Transactional = true
	config.Connection.Reconnect = amqp.DefaultReconnectConfig()
	config.Connection.Reconnect.BackoffMaxInterval = 5 * time.Second
	publisher, err := amqp.NewPublisher(config, logger)
	check(err)
	subscriber, err := amqp.NewSubscriber(config, logger)
	check(err)
	orders, err := subscriber.Subscribe(context.Background(), "orders")
	check(err)

	for order := range orders {
		invoice := message.NewMessage(watermill.NewUUID(), order.Payload)
		for {
			err := publisher.Publish("invoices", invoice)
			if err == nil {
				break
			}
			log.Print("retrying: ", err)
			time.Sleep(time.Second)
		}
		order.Ack()
	}
	log.Fatal("the subscription has ended")
}
