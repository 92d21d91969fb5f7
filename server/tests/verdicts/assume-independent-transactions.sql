-- @assume independent-transactions
-- Two shipments, which no order of the two handlers gives.
-- @database postgres
-- @setup
create table saga (id int primary key, paid int not null, packed int not null);
create table shipment (saga int);
insert into saga values (1, 0, 0);
-- @session pay
update saga set paid = 1 where id = 1;
select packed from saga where id = 1 \gset
\if :packed = 1
  insert into shipment values (1);
\endif
-- @session pack
update saga set packed = 1 where id = 1;
select paid from saga where id = 1 \gset
\if :paid = 1
  insert into shipment values (1);
\endif
