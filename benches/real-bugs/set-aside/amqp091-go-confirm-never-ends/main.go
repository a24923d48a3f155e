// amqp091-go with deferred confirms: acknowledges an order after the confirm of its invoice.
package main

import (
	"log"
	"os"
	"os/signal"
	"syscall"

	amqp "github.com/rabbitmq/amqp091-go"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	connection, err := amqp.Dial(os.Getenv("AMQP_URL"))
	check(err)
	channel, err := connection.Channel()
	check(err)
	check(channel.Confirm(false))
	check(channel.Qos(10, 0, false))
	orders, err := channel.Consume("orders", "", false, false, false, false, nil)
	check(err)

	go bill(channel, orders)
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, os.Interrupt, syscall.SIGTERM)
	<-stop
}

func bill(channel *amqp.Channel, orders <-chan amqp.Delivery) {
	for order := range orders {
		invoice := amqp.Publishing{Body: order.Body, DeliveryMode: amqp.Persistent}
		confirm, err := channel.PublishWithDeferredConfirm("", "invoices", false, false, invoice)
		check(err)
		if !confirm.Wait() {
			log.Fatal("the invoice was not confirmed")
		}
		check(order.Ack(false))
	}
	log.Fatal("the subscription has ended")
}
