-- Each join locks its source first.
-- @database postgres
-- @fail-on-error
-- @setup
create table account (id int primary key, balance int not null);
insert into account values (1, 100), (2, 110);
-- @session a
begin;
select s.id from account s, account t where s.id = 1 and t.id = 2 for update;
update account set balance = balance + case id when 1 then -5 else 5 end where id in (1, 2);
commit;
-- @session b
begin;
select s.id from account s, account t where s.id = 2 and t.id = 1 for update;
update account set balance = balance + case id when 2 then -5 else 5 end where id in (1, 2);
commit;
-- @invariant no money is lost
select sum(balance) >= 210 from account;
