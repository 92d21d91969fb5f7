-- Check the balance, then write it
-- Both withdrawals pass the check.
-- @database sqlite

-- @setup
create table account (id int primary key, balance int not null);
create table payout (amount int not null);
insert into account values (1, 100);

-- @session withdrawal x2
select balance from account where id = 1 \gset
\if :balance >= 70
  update account set balance = :balance - 70 where id = 1;
  insert into payout values (70);
\endif

-- @invariant no more is paid out than was there
select coalesce(sum(amount), 0) <= 100 from payout;
