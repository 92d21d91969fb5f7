create table idempotency_keys (
  customer     text not null,
  key          text not null,
  fingerprint  text not null, -- a hash of the request
  provider_key uuid not null default gen_random_uuid(),
  locked_until timestamptz not null,
  response     jsonb,         -- null until the request has finished
  created_at   timestamptz not null default now(),
  primary key (customer, key)
);

create table payments (
  id        bigint generated always as identity primary key,
  customer  text not null,
  amount    bigint not null,  -- in cents
  charge_id text not null
);
