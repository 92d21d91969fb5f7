// The consumer with amqp091.

package main

import (
	"os"

	amqp "github.com/rabbitmq/amqp091-go"
)

func consumeAmqp() {
	acksFirst := os.Getenv("ACK") == "first"
	channel := must(must(amqp.Dial(os.Getenv("AMQP_URL"))).Channel())
	queue := must(channel.QueueDeclare("credits", true, false, false, false, nil))
	for delivery := range must(channel.Consume(queue.Name, "", false, false, false, false, nil)) {
		if acksFirst {
			check(delivery.Ack(false))
		}
		handle(delivery.Body)
		if !acksFirst {
			check(delivery.Ack(false))
		}
	}
}
