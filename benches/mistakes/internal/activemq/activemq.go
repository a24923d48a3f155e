// Package activemq reaches the broker at AMQP_URL over AMQP 1.0.
package activemq

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/Azure/go-amqp"

	"example.org/mistakes/internal/app"
)

// Connect opens a connection and a session, and calls attach to open the links.
func Connect(ctx context.Context, attach func(context.Context, *amqp.Session) error) (*amqp.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	connection, err := amqp.Dial(ctx, os.Getenv("AMQP_URL"), &amqp.ConnOptions{SASLType: amqp.SASLTypeAnonymous()})
	if err != nil {
		return nil, err
	}
	session, err := connection.NewSession(ctx, nil)
	if err == nil {
		err = attach(ctx, session)
	}
	if err != nil {
		go connection.Close()
		return nil, err
	}
	return connection, nil
}

// Receiver waits for the broker, and returns a receiver on a new connection.
func Receiver(queue string) (receiver *amqp.Receiver) {
	app.Retry(func() error {
		_, err := Connect(context.Background(), func(ctx context.Context, session *amqp.Session) (err error) {
			receiver, err = session.NewReceiver(ctx, queue, &amqp.ReceiverOptions{Credit: 10})
			return err
		})
		return err
	})
	return receiver
}

// Publisher sends durable messages to a queue. After an error, the next message gets a new connection.
type Publisher struct {
	Queue string
	// IsPresettled lets Publish return without waiting for the broker.
	IsPresettled bool
	mutex        sync.Mutex
	connection   *amqp.Conn
	sender       *amqp.Sender
}

// Publish returns nil once the broker has accepted the message.
func (p *Publisher) Publish(body []byte) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Second)
	defer cancel()
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.connection == nil {
		p.connection, err = Connect(ctx, func(ctx context.Context, session *amqp.Session) (err error) {
			var options amqp.SenderOptions
			if p.IsPresettled {
				options.SettlementMode = amqp.SenderSettleModeSettled.Ptr()
			}
			p.sender, err = session.NewSender(ctx, p.Queue, &options)
			return err
		})
		if err != nil {
			return err
		}
	}
	message := amqp.NewMessage(body)
	message.Header = &amqp.MessageHeader{Durable: true, Priority: 4}
	if err = p.sender.Send(ctx, message, nil); err != nil {
		go p.connection.Close()
		p.connection = nil
	}
	return err
}

// Body returns the content of a message. A JMS text arrives as a value, and not in a data section.
func Body(message *amqp.Message) []byte {
	if text, isText := message.Value.(string); isText {
		return []byte(text)
	}
	return message.GetData()
}
