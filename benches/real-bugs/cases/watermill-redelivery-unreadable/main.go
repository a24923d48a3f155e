// Watermill on quorum queues: acknowledges an order after the confirm of its invoice.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-amqp/v2/pkg/amqp"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/rabbitmq/amqp091-go"
)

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
	ignoreHeaders := flag.Bool("ignore-headers", false, "read only the body of an order")
	flag.Parse()
	logger := watermill.NewStdLogger(false, false)
	config := amqp.NewDurableQueueConfig(os.Getenv("AMQP_URL"))
	config.Queue.Arguments = amqp091.Table{"x-queue-type": "quorum"}
	config.Publish.ConfirmDelivery = true
	config.Connection.Reconnect = amqp.DefaultReconnectConfig()
	config.Connection.Reconnect.BackoffMaxInterval = 5 * time.Second
	if *ignoreHeaders {
		config.Marshaler = bodyMarshaler{}
	}
	publisher, err := amqp.NewPublisher(config, logger)
	check(err)
	subscriber, err := amqp.NewSubscriber(config, logger)
	check(err)
	orders, err := subscriber.Subscribe(context.Background(), "orders")
	check(err)

	for order := range orders {
		check(publisher.Publish("invoices", message.NewMessage(watermill.NewUUID(), order.Payload)))
		order.Ack()
	}
	log.Fatal("the subscription has ended")
}
