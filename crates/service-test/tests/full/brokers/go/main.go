// A consumer with amqp091 or sarama, as its argument says. HANDLER and ACK are those of ../../../consumers.py.
package main

import (
	"database/sql"
	"encoding/json"
	"log"
	"os"

	_ "github.com/lib/pq"
)

const (
	add       = "update wallet set balance = balance + $1 where id = 1"
	overwrite = "update wallet set balance = $1 where id = 1"
)

var database = must(sql.Open("postgres", os.Getenv("DATABASE_URL")))

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func handle(body []byte) {
	var credit struct {
		ID     string
		Amount int
	}
	check(json.Unmarshal(body, &credit))
	switch os.Getenv("HANDLER") {
	case "":
		must(database.Exec(add, credit.Amount))
	case "add once":
		transaction := must(database.Begin())
		added := must(transaction.Exec("insert into inbox values ($1) on conflict do nothing", credit.ID))
		if must(added.RowsAffected()) > 0 {
			must(transaction.Exec(add, credit.Amount))
		}
		check(transaction.Commit())
	case "read and write":
		var balance int
		check(database.QueryRow("select balance from wallet where id = 1").Scan(&balance))
		must(database.Exec(overwrite, balance+credit.Amount))
	case "overwrite":
		must(database.Exec(overwrite, credit.Amount))
	case "overwrite if newer":
		must(database.Exec(overwrite+" and balance < $1", credit.Amount))
	default:
		log.Fatal("unknown HANDLER")
	}
}

func main() {
	if os.Args[1] == "amqp091" {
		consumeAmqp()
	} else {
		consumeKafka()
	}
}
