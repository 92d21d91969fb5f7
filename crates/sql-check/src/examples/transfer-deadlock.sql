-- Debit, then credit
-- Each transfer holds one row and waits for the other.
-- @database postgres

-- @setup
create table account (id int primary key, balance int not null);
insert into account values (1, 100), (2, 100);

-- @session one_to_two
begin;
update account set balance = balance - 10 where id = 1;
update account set balance = balance + 10 where id = 2;
commit;

-- @session two_to_one
begin;
update account set balance = balance - 30 where id = 2;
update account set balance = balance + 30 where id = 1;
commit;

-- @invariant both transfers committed
select balance = 120 from account where id = 1;
