// The queue on asynq.
package main

import (
	"context"
	"os"
	"strconv"

	"github.com/hibiken/asynq"
)

type asynqQueue struct{}

func redis() asynq.RedisConnOpt {
	return must(asynq.ParseRedisURI(os.Getenv("REDIS_URL")))
}

func (asynqQueue) setUp(jobs int) {
	client := asynq.NewClient(redis())
	for id := 1; id <= jobs; id++ {
		must(client.Enqueue(asynq.NewTask("apply", []byte(strconv.Itoa(id)))))
	}
}

func (asynqQueue) work() {
	apply := func(_ context.Context, task *asynq.Task) error {
		return applyDeposit(must(strconv.Atoi(string(task.Payload()))))
	}
	check(asynq.NewServer(redis(), asynq.Config{}).Run(asynq.HandlerFunc(apply)))
}
