begin;
-- A concurrent duplicate waits here until the first delivery has ended.
insert into inbox (consumer, message_id) values ('billing', :message_id)
on conflict do nothing;

-- Only if that inserted a row:
insert into balances (customer, amount) values (:customer, :amount)
on conflict (customer) do update
set amount = balances.amount + excluded.amount;
commit;

-- Now acknowledge the message, also if it was a duplicate.
