-- The check inside the UPDATE
-- The second UPDATE matches no row, and nothing is paid out.
-- @database sqlite

-- @setup
create table account (id int primary key, balance int not null);
create table payout (amount int not null);
insert into account values (1, 100);

-- @session withdrawal x2
begin;
update account set balance = balance - 70 where id = 1 and balance >= 70;
\if :ROW_COUNT = 1
  insert into payout values (70);
\endif
commit;

-- @invariant no more is paid out than was there
select coalesce(sum(amount), 0) <= 100 from payout;
