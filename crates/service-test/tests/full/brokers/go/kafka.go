// The consumer with sarama. It marks each message after its handler, and a timer commits the marks.
// With FORWARD, it publishes each message with that compression instead.

package main

import (
	"context"
	"os"
	"strings"

	"github.com/IBM/sarama"
)

type billing struct{ producer sarama.SyncProducer }

func (billing) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (billing) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (b billing) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		if b.producer == nil {
			handle(message.Value)
		} else {
			event := &sarama.ProducerMessage{Topic: "credited", Value: sarama.ByteEncoder(message.Value)}
			_, _, err := b.producer.SendMessage(event)
			check(err)
		}
		session.MarkMessage(message, "")
	}
	return nil
}

func consumeKafka() {
	brokers := strings.Split(os.Getenv("KAFKA_BROKERS"), ",")
	config := sarama.NewConfig()
	var handler billing
	if compression := os.Getenv("FORWARD"); compression != "" {
		check(config.Producer.Compression.UnmarshalText([]byte(compression)))
		config.Producer.Return.Successes = true
		handler.producer = must(sarama.NewSyncProducer(brokers, config))
	}
	group := must(sarama.NewConsumerGroup(brokers, "billing", config))
	for {
		check(group.Consume(context.Background(), []string{"credits"}, handler))
	}
}
