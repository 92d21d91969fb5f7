-- No shipment, which no order of the two handlers gives.
-- @database postgres
-- @setup
create table saga (id int primary key, paid int not null, packed int not null);
create table shipment (saga int);
insert into saga values (1, 0, 0);
-- @session pay
insert into shipment select id from saga where packed = 1;
update saga set paid = 1 where id = 1;
-- @session pack
insert into shipment select id from saga where paid = 1;
update saga set packed = 1 where id = 1;
