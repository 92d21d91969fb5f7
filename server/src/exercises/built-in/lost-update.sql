-- @title The lost deposit
-- @summary Two deposits reach one account at the same time, and one of them disappears.
-- @task The handler adds `:amount` to the account `:account`. Every deposit must end up in the balance.
-- @recipe row-locks

-- @setup
create table account (id integer primary key, balance integer not null);

-- @handler retry 3
select balance from account
where id = :account \gset

update account
set balance = :balance + :amount
where id = :account;

-- @invariant every deposit is in the balance
select not exists (
  select * from (
    select id, account.balance,
      was.balance + (select coalesce(sum(amount), 0) from request where request.account = was.id) as expected
    from initial_account as was full join account using (id)
  ) as result
  where balance is distinct from expected);

-- @state two deposits
insert into account values (1, 100);
-- @request alice: account = 1, amount = 10
-- @request bob: account = 1, amount = 20

-- @random a b x y z
-- @state two equal deposits
insert into account values ({a}, {x}), ({b}, {y});
-- @request client x2: account = {a}, amount = {z}

-- @state deposits to two accounts
insert into account values ({a}, {x}), ({b}, {y});
-- @request alice: account = {a}, amount = {z}
-- @request bob: account = {a}, amount = {y}
-- @request carol: account = {b}, amount = {x}

-- @hint The handler computes the new balance from a value that it read earlier. What if the row changes in between?
-- @hint One UPDATE reads and writes its row as a single step. No other writer gets in between.
-- @hint Let the database add: `set balance = balance + :amount`. Then you need no SELECT.

-- @answer Add in the database
update account
set balance = balance + :amount
where id = :account;

-- @answer Write only if the balance is unchanged, and retry
select balance from account where id = :account \gset
update account set balance = :balance + :amount
where id = :account and balance = :balance;
\if :ROW_COUNT = 0
  \retry
\endif

-- @answer Take the write lock before the read (SQLite only)
begin immediate;
select balance from account where id = :account \gset
update account set balance = :balance + :amount where id = :account;
commit;

-- @wrong Read again just before the write
select balance from account where id = :account \gset
select balance as latest from account where id = :account \gset
\if :latest <> :balance
  \retry
\endif
update account set balance = :balance + :amount where id = :account;

-- @wrong Notice the conflict, and give up
select balance from account where id = :account \gset
update account set balance = :balance + :amount where id = :account and balance = :balance;

-- @caveat SQLite has one writer at a time, so `begin immediate` around the read and the write is enough here.
-- On PostgreSQL a plain transaction still loses the update: read with `for update`, or add in the UPDATE.
