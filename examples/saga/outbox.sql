-- The columns that Debezium's outbox event router expects.
create table outbox (
  id            uuid primary key default gen_random_uuid(),
  aggregatetype text not null,
  aggregateid   text not null,
  payload       jsonb not null
);
