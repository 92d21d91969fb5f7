// Package saga finishes or undoes an order that spans several services.
// Above READ COMMITTED, call a handler again if it fails with SQLSTATE 40001.
package saga

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Call calls a step's service: true if done, false if refused, an error if unsure.
// The service must act once for each key, and repeat its first answer.
type Call func(ctx context.Context, step, orderID, key string) (bool, error)

// The next state after each step. Shipping cannot be undone, so it is last.
var steps = map[string]struct{ done, refused string }{
	"reserve": {done: "charge", refused: "cancelled"},
	"charge":  {done: "ship", refused: "release"},
	"ship":    {done: "completed", refused: "refund"},
	// Compensations, in reverse order.
	"refund":  {done: "release", refused: "needs-attention"},
	"release": {done: "cancelled", refused: "needs-attention"},
}

// Run starts or resumes an order's saga, and returns how it ended.
func Run(
	ctx context.Context, pool *pgxpool.Pool, orderID string, call Call,
) (string, error) {
	_, err := pool.Exec(ctx, `
		insert into sagas (order_id, state) values ($1, 'reserve')
		on conflict do nothing`, orderID)
	if err != nil {
		return "", err
	}
	for {
		var state string
		// A service may forget a key after 24 hours, so a person must finish an old step.
		row := pool.QueryRow(ctx, `
			select case
			  when state not in ('completed', 'cancelled')
			    and updated_at < now() - interval '23 hours' then 'needs-attention'
			  else state
			end as state
			from sagas where order_id = $1`, orderID)
		if err := row.Scan(&state); err != nil {
			return "", err
		}
		step, ok := steps[state]
		if !ok {
			return state, nil
		}

		// A timeout leaves the state, so the step is retried with this key.
		key := orderID + ":" + state
		isDone, err := call(ctx, state, orderID, key)
		if err != nil {
			return "", err
		}
		next := step.refused
		if isDone {
			next = step.done
		}

		// If another coordinator has moved on, this changes nothing.
		_, err = pool.Exec(ctx, `
			update sagas set state = $1, updated_at = now()
			where order_id = $2 and state = $3`, next, orderID, state)
		if err != nil {
			return "", err
		}
	}
}

// Stalled lists the sagas that have stopped half way. Call Run for each, on a timer.
func Stalled(ctx context.Context, pool *pgxpool.Pool) ([]string, error) {
	rows, _ := pool.Query(ctx, `
		select order_id from sagas
		where state not in ('completed', 'cancelled', 'needs-attention')
		  and updated_at < now() - interval '1 minute'`)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}
