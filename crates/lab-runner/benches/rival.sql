-- The tables of a run, as the lab makes them (src/store/postgres/sql.rs): anew each time, with so many products.
-- pgbench has numbers only, so a key is a number as text; to build `sku-001` in SQL would be work that our side has not.
set client_min_messages to warning;
drop table if exists stock, sales;
create table stock (sku text primary key, product text not null, quantity bigint not null, version bigint not null,
    last_op text not null, previous_op text not null, fence bigint not null default 0) with (autovacuum_enabled = off);
create table sales (operation text, sku text, quantity bigint not null, primary key (operation, sku))
    with (autovacuum_enabled = off);
insert into stock select n, n, :stock, 1, 'setup', '' from generate_series(1, :products) n;
-- pgbench repeats a whole script when a statement fails like this.
create or replace function conflict() returns void language plpgsql as $$
begin
    raise exception 'the row has changed' using errcode = 'serialization_failure';
end $$;
