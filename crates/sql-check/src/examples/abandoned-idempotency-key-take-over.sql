-- Take over an expired claim
-- The retry renews the claim, and repeats the call with the stored provider key.
-- @database sqlite

-- @setup
create table request (token text primary key, state text not null, expired int not null, provider_key text not null);
create table charge (provider_key text primary key);

-- @session healthy_attempt
-- This provider keeps its keys for ever. A real one may forget them after 24 hours,
-- so the recipe also refuses to take over a claim that is nearly that old.
insert into request values ('order-7', 'in progress', 0, 'b')
  on conflict do update set expired = 0 where state = 'in progress' and expired = 1
  returning provider_key \gset
\if :ROW_COUNT = 1
  -- The provider charges once for each of its keys.
  insert into charge values (:provider_key) on conflict do nothing;
  update request set state = 'done';
\endif

-- @session dying_attempt
-- This attempt never stores a response, so its claim is written as expired.
insert into request values ('order-7', 'in progress', 1, 'a') on conflict do nothing;
\if :ROW_COUNT = 1
  insert into charge values ('a') on conflict do nothing;
\endif

-- @invariant no key stays in progress
select count(*) = 0 from request where state = 'in progress';

-- @invariant the customer is charged once
select count(*) = 1 from charge;
