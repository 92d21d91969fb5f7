// Package payments charges once for each idempotency key.
// Above READ COMMITTED, call a handler again if it fails with SQLSTATE 40001.
package payments

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Response is the answer to a request, and to each of its retries.
type Response struct {
	Status   int    `json:"status"`
	ChargeID string `json:"chargeId,omitempty"`
}

// Charge charges once for each key. It returns "" if declined, and an error if unsure.
type Charge func(ctx context.Context, key string, amount int64) (string, error)

// Pay handles POST /payments. The key is the client's Idempotency-Key header.
func Pay(
	ctx context.Context, pool *pgxpool.Pool,
	customer, key string, amount int64, charge Charge,
) (*Response, error) {
	// A client that hangs up must not keep a charge from being recorded.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	request, err := json.Marshal([]any{"POST /payments", amount})
	if err != nil {
		return nil, err
	}
	fingerprint := fmt.Sprintf("%x", sha256.Sum256(request))

	// Claim a new key, or take over the same request from an attempt that died.
	// The provider may forget its key after 24 hours, so stop an hour before that.
	var providerKey string
	err = pool.QueryRow(ctx, `
		insert into idempotency_keys as held (customer, key, fingerprint, locked_until)
		values ($1, $2, $3, now() + interval '30 seconds')
		on conflict (customer, key) do update set locked_until = excluded.locked_until
		where held.response is null and held.locked_until <= now()
		  and held.fingerprint = excluded.fingerprint
		  and held.created_at > now() - interval '23 hours'
		returning provider_key`, customer, key, fingerprint).Scan(&providerKey)
	if err == nil {
		// Every attempt sends the same key, so a takeover does not charge again.
		chargeID, err := charge(ctx, providerKey, amount)
		if err != nil {
			return nil, err
		}
		response := Response{Status: 201, ChargeID: chargeID}
		if chargeID == "" {
			response.Status = 402
		}
		body, err := json.Marshal(response)
		if err != nil {
			return nil, err
		}
		err = pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
			// At a stricter level, error 40001 would leave the charge unrecorded.
			_, err := tx.Exec(ctx, `set transaction isolation level read committed`)
			if err != nil {
				return err
			}
			// A slow attempt and its successor can both get here. The first one wins.
			finished, err := tx.Exec(ctx, `
				update idempotency_keys set response = $1
				where customer = $2 and key = $3 and response is null`,
				string(body), customer, key)
			if err != nil || finished.RowsAffected() == 0 || chargeID == "" {
				return err
			}
			_, err = tx.Exec(ctx, `
				insert into payments (customer, amount, charge_id)
				values ($1, $2, $3)`, customer, amount, chargeID)
			return err
		})
		if err != nil {
			return nil, err
		}
	} else if !errors.Is(err, pgx.ErrNoRows) {
		return nil, err
	}

	var storedFingerprint string
	var stored *Response
	err = pool.QueryRow(ctx, `
		select fingerprint, response from idempotency_keys
		where customer = $1 and key = $2`, customer, key).Scan(&storedFingerprint, &stored)
	switch {
	case err != nil:
		return nil, err
	case storedFingerprint != fingerprint:
		return &Response{Status: 422}, nil
	case stored == nil:
		return &Response{Status: 409}, nil
	}
	return stored, nil
}
