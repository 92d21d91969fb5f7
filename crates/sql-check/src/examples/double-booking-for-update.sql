-- FOR UPDATE on the check
-- The result is empty, so nothing is locked.
-- @database postgres

-- @setup
create table booking (guest int not null, during int4range not null);

-- @session guest x2
begin;
select guest from booking where during && int4range(9 + :client_id, 11 + :client_id) for update;
\if :ROW_COUNT = 0
  insert into booking values (:client_id, int4range(9 + :client_id, 11 + :client_id));
\endif
commit;

-- @invariant no bookings overlap
select not exists (select from booking a join booking b on a.guest < b.guest and a.during && b.during);
