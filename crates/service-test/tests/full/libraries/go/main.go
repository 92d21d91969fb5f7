// The deposits on river and on asynq, with their default options. The first argument names the library, and
// ../../test_sampled_libraries.py has the roles and the variables.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"strconv"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// A queue installs itself and adds the jobs of the deposits 1 to N, or handles jobs until it is killed.
type queue interface {
	setUp(jobs int)
	work()
}

var ctx = context.Background()
var pool = must(pgxpool.New(ctx, os.Getenv("DATABASE_URL")))

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func applyDeposit(id int) error {
	return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
		find := "update deposit set is_applied = true where id = $1 and not is_applied returning amount"
		if os.Getenv("BUG") == "repeats" {
			find = "select amount from deposit where id = $1"
		}
		var amount, balance int
		if err := tx.QueryRow(ctx, find, id).Scan(&amount); errors.Is(err, pgx.ErrNoRows) {
			return nil
		} else if err != nil {
			return err
		}
		if os.Getenv("BUG") != "races" {
			_, err := tx.Exec(ctx, "update account set balance = balance + $1", amount)
			return err
		}
		if err := tx.QueryRow(ctx, "select balance from account").Scan(&balance); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "update account set balance = $1", balance+amount)
		return err
	})
}

func main() {
	library := map[string]queue{"river": riverQueue{}, "asynq": asynqQueue{}}[os.Args[1]]
	if os.Args[2] == "set-up" {
		library.setUp(must(strconv.Atoi(os.Args[3])))
		return
	}
	check(pool.Ping(ctx))
	library.work()
}
