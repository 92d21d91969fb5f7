// The queue on river.
package main

import (
	"context"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

type riverQueue struct{}

type deposit struct{ ID int }

func (deposit) Kind() string { return "apply" }

func (riverQueue) setUp(jobs int) {
	driver := riverpgxv5.New(pool)
	must(must(rivermigrate.New(driver, nil)).Migrate(ctx, rivermigrate.DirectionUp, nil))
	client := must(river.NewClient(driver, &river.Config{}))
	for id := 1; id <= jobs; id++ {
		must(client.Insert(ctx, deposit{id}, nil))
	}
}

func (riverQueue) work() {
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(_ context.Context, job *river.Job[deposit]) error {
		return applyDeposit(job.Args.ID)
	}))
	queues := map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: 10}}
	client := must(river.NewClient(riverpgxv5.New(pool), &river.Config{Workers: workers, Queues: queues}))
	check(client.Start(ctx))
	<-client.Stopped()
}
