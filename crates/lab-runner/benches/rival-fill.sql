\set order random(1, 100)
\set event random(1, 9000000000000000000)
begin;
update orders set event = (:event)::text, revision = revision + 1, status = 'changed', previous_event = event where id = 'order-' || (:client_id * 100 + :order)::text returning * \gset
insert into outbox (id, claimed_by, key, revision, state, status, until_us) values ((:event)::text, '', 'order-' || (:client_id * 100 + :order)::text, :revision, 'waits', 'changed', 0) returning *;
commit;
