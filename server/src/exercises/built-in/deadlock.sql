-- @title Transfers that deadlock
-- @summary Two transfers lock the same accounts in opposite order, and PostgreSQL aborts one.
-- @task The handler moves `:amount` from the account `:source` to the account `:target`. Every transfer must succeed
-- at its first attempt, and a reader must never see money missing. A balance may go below zero.
-- @database postgres
-- @recipe row-locks

-- @setup
create table account (id integer primary key, balance integer not null);
create table seen (total integer not null);
-- @private seen

-- @handler
begin;

update account
set balance = balance - :amount
where id = :source;

update account
set balance = balance + :amount
where id = :target;

commit;

-- @invariant every transfer is made
select not exists (
  select * from (
    select id, account.balance, was.balance
      + (select coalesce(sum(amount), 0) from request where target = was.id)
      - (select coalesce(sum(amount), 0) from request where source = was.id) as expected
    from initial_account as was full join account using (id)
  ) as result
  where balance is distinct from expected);

-- @invariant a reader always sees all the money
select not exists (select * from seen where total <> (select sum(balance) from initial_account));

-- @state two opposite transfers
insert into account values (1, 100), (2, 100);
-- @request alice: source = 1, target = 2, amount = 10
-- @request bob: source = 2, target = 1, amount = 20

-- @random a b c x y
-- @state opposite transfers of the same amount
insert into account values ({a}, {x}), ({b}, {y}), ({c}, 0);
-- @request alice: source = {a}, target = {b}, amount = {c}
-- @request bob: source = {b}, target = {a}, amount = {c}

-- @state one transfer, and a reader at any moment
insert into account values ({a}, {x}), ({b}, {y}), ({c}, 0);
-- @request alice: source = {a}, target = {b}, amount = {c}
-- @session reader
insert into seen select sum(balance) from account;

-- @state the opposite transfer, and a reader at any moment
insert into account values ({a}, {x}), ({b}, {y}), ({c}, 0);
-- @request bob: source = {b}, target = {a}, amount = {c}
-- @session reader
insert into seen select sum(balance) from account;

-- @hint Each transfer holds the lock on its source, and waits for the other's source.
-- @hint There is no cycle if every transaction takes its locks in the same order.
-- @hint After `begin`, lock both rows: `select id from account where id in (:source, :target) order by id for update;`

-- @answer Lock both rows in the order of their ids
begin;
select id from account where id in (:source, :target) order by id for update;
update account set balance = balance - :amount where id = :source;
update account set balance = balance + :amount where id = :target;
commit;

-- @answer Update the lower id first
begin;
\if :source < :target
  update account set balance = balance - :amount where id = :source;
  update account set balance = balance + :amount where id = :target;
\else
  update account set balance = balance + :amount where id = :target;
  update account set balance = balance - :amount where id = :source;
\endif
commit;

-- @wrong Lock the source, then the target
begin;
select id from account where id = :source for update;
select id from account where id = :target for update;
update account set balance = balance - :amount where id = :source;
update account set balance = balance + :amount where id = :target;
commit;

-- @wrong Leave out the transaction
update account set balance = balance - :amount where id = :source;
update account set balance = balance + :amount where id = :target;

-- @caveat The check does not interleave inside one statement. A statement that locks both rows passes here
-- without `order by`, but under load it can lock them in either order and deadlock.
