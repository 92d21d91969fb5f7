-- @title The writer that paused
-- @summary A worker pauses past the end of its lease, and writes after its successor.
-- @task Each holder of the lease has a higher `:token` than the one before. The handler appends `:amount` to the ledger `:ledger`,
-- which remembers the highest token that has written. Once a higher token has written, a lower one must be refused.
-- @recipe fenced-lease

-- @setup
create table ledger (id integer primary key, token integer not null);
create table entry (id integer primary key, ledger integer not null, token integer not null, amount integer not null);
create table seen (token integer, entries integer not null);
-- @private seen

-- @handler retry 3
select token as highest from ledger
where id = :ledger \gset

\if :token >= :highest
  insert into entry (ledger, token, amount)
  values (:ledger, :token, :amount);

  update ledger set token = :token
  where id = :ledger;
\endif

-- @invariant no entry follows one with a higher token
select not exists (
  select * from entry as late
  where token < (select max(token) from entry where ledger = late.ledger and id < late.id)
    or token < (select token from initial_ledger where id = late.ledger));

-- @invariant the ledger has the highest token
select not exists (
  select * from (
    select id, ledger.token, (
      select coalesce(max(token), was.token) from request where request.ledger = was.id and token > was.token
    ) as expected
    from initial_ledger as was full join ledger using (id)
  ) as result
  where token is distinct from expected);

-- @invariant every write of the newest holder is stored
select not exists (
  select request.token, amount from request join ledger on ledger.id = request.ledger
  where request.token >= ledger.token
    and (request.ledger, request.token, amount) not in (select ledger, token, amount from entry));

-- @invariant every entry was requested, and is stored once
select (select count(*) from entry)
  = (select count(*) from request where (ledger, token, amount) in (select ledger, token, amount from entry));

-- @invariant what a reader saw up to a token does not change
select not exists (select * from seen where entries <> (select count(*) from entry where token <= seen.token));

-- @state an old holder and a new one
insert into ledger values (1, 33);
-- @request old: ledger = 1, token = 33, amount = 10
-- @request new: ledger = 1, token = 34, amount = 20

-- @random a b t x y
-- @state two holders, and a reader at any moment
insert into ledger values ({a}, {t}), ({b}, {t});
-- @request old: ledger = {a}, token = {t}, amount = {x}
-- @request new: ledger = {a}, token = {t} + 2, amount = {y}
-- @session reader
insert into seen select max(token), count(*) from entry;

-- @state two new holders
insert into ledger values ({a}, {t}), ({b}, {t});
-- @request old: ledger = {a}, token = {t} + 1, amount = {x}
-- @request new: ledger = {a}, token = {t} + 2, amount = {y}
-- @session reader
insert into seen select max(token), count(*) from entry;

-- @state one holder writes twice
insert into ledger values ({a}, {t}), ({b}, {t});
-- @request first: ledger = {a}, token = {t} + 1, amount = {x}
-- @request second: ledger = {a}, token = {t} + 1, amount = {y}

-- @state a stale token, and the same token where it is current
insert into ledger values ({a}, {t}), ({b}, {t} + 1);
-- @request current: ledger = {a}, token = {t}, amount = {x}
-- @request stale: ledger = {b}, token = {t}, amount = {y}

-- @hint The old holder can pass the check, pause, and write later. The check and the write must be one unit.
-- @hint Start with `update ledger set token = :token where id = :ledger and token <= :token`. `:ROW_COUNT` says whether the token is good.
-- @hint Put the UPDATE and the INSERT between `begin` and `commit`. The lock then keeps the new holder out until the entry is in.

-- @answer Raise the token and write, in one transaction
begin;
update ledger set token = :token where id = :ledger and token <= :token;
\if :ROW_COUNT = 1
  insert into entry (ledger, token, amount) values (:ledger, :token, :amount);
\endif
commit;

-- @answer Lock the ledger with a write, then check
begin;
update ledger set token = token where id = :ledger returning token as highest \gset
\if :token >= :highest
  insert into entry (ledger, token, amount) values (:ledger, :token, :amount);
  update ledger set token = :token where id = :ledger;
\endif
commit;

-- @answer Raise the token, and check it again in the INSERT (SQLite only)
update ledger set token = :token where id = :ledger and token < :token;
insert into entry (ledger, token, amount)
select id, token, :amount from ledger where id = :ledger and token = :token;

-- @wrong Raise the token and write, without a transaction
update ledger set token = :token where id = :ledger and token <= :token;
\if :ROW_COUNT = 1
  insert into entry (ledger, token, amount) values (:ledger, :token, :amount);
\endif

-- @wrong Accept only a higher token
begin;
update ledger set token = :token where id = :ledger and token < :token;
\if :ROW_COUNT = 1
  insert into entry (ledger, token, amount) values (:ledger, :token, :amount);
\endif
commit;

-- @caveat SQLite has one writer at a time, so `begin immediate`, or a check inside the INSERT, is enough here.
-- On PostgreSQL reading the ledger locks nothing: update its row first, or read it with `for update`.
