-- Four unprotected buyers: the script of the lab that `explore` runs.

-- @database sqlite

-- @setup
create table stock (id int primary key, amount int not null);
insert into stock values (1, 4);

-- @session buyer x4
select amount from stock where id = 1 \gset
update stock set amount = :amount - 1 where id = 1;

-- @invariant sold out
select amount = 0 from stock;
