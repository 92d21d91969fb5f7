-- The orders and the outbox of a run, as the lab makes them, with a hundred orders for each of eight services.
create table orders (id text primary key, status text not null, revision bigint not null, event text not null,
    previous_event text not null) with (autovacuum_enabled = off);
create table outbox (id text primary key, place bigint not null generated always as identity (cache 1), key text not null,
    revision bigint not null, status text not null, state text not null, claimed_by text not null, until_us bigint not null)
    with (autovacuum_enabled = off);
create index outbox_that_wait on outbox (place) where state = 'waits';
create index outbox_parked on outbox (key, place) where state = 'parked';
insert into orders select 'order-' || g, 'placed', 1, 'order-' || g || '.placed', '' from generate_series(1, 800) g;
vacuum analyze orders;
