// amqp091-go, which uses one configuration for all its connections: acknowledges an order after the confirm of its invoice.
package main

import (
	"errors"
	"log"
	"os"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

func main() {
	address, err := amqp.ParseURI(os.Getenv("AMQP_URL"))
	if err != nil {
		log.Fatal(err)
	}
	config := amqp.Config{SASL: []amqp.Authentication{address.PlainAuth()}, Heartbeat: 10 * time.Second}
	for {
		log.Print(bill(config))
		time.Sleep(5 * time.Second)
	}
}

func bill(config amqp.Config) error {
	connection, err := amqp.DialConfig(os.Getenv("AMQP_URL"), config)
	if err != nil {
		return err
	}
	defer func() { connection.CloseDeadline(time.Now().Add(5 * time.Second)) }()
	channel, err := connection.Channel()
	if err != nil {
		return err
	}
	if err := errors.Join(channel.Confirm(false), channel.Qos(10, 0, false)); err != nil {
		return err
	}
	orders, err := channel.Consume("orders", "", false, false, false, false, nil)
	if err != nil {
		return err
	}
	for order := range orders {
		invoice := amqp.Publishing{Body: order.Body, DeliveryMode: amqp.Persistent}
		confirm, err := channel.PublishWithDeferredConfirm("", "invoices", false, false, invoice)
		if err != nil || !confirm.Wait() {
			return errors.Join(errors.New("the invoice was not confirmed"), err)
		}
		if err := order.Ack(false); err != nil {
			return err
		}
	}
	return errors.New("the subscription has ended")
}
