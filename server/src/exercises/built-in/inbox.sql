-- @title Delivered twice
-- @summary The broker delivers one message to two consumers, and the points are added twice.
-- @task The handler adds `:points` to `:member`, and stores the id `:message` in the inbox. Then the message is acknowledged.
-- Each message must count once. The consumer may crash at any moment, so the points and the id must be committed together.
-- @recipe inbox

-- @setup
create table member (id integer primary key, points integer not null);
create table inbox (message text primary key);
create table ack (message text not null);
create table crash (is_recorded boolean not null, is_applied boolean not null);
-- @private ack crash

-- @handler retry 3
select count(*) as seen from inbox
where message = :message \gset

\if :seen = 0
  update member
  set points = points + :points
  where id = :member;

  insert into inbox values (:message)
  on conflict do nothing;
\endif

-- @after
insert into ack values (:message);

-- @invariant each message counts once
select not exists (
  select * from (
    select id, member.points, was.points + (
      select coalesce(sum(points), 0) from (select distinct message, member, points from request) as sent
      where sent.member = was.id and message not in (select message from initial_inbox)
    ) as expected
    from initial_member as was full join member using (id)
  ) as result
  where points is distinct from expected);

-- @invariant the inbox has every message, and no other
select not exists (
  select * from (select message from request union select message from initial_inbox) as sent
  full join inbox on inbox.message = sent.message
  where inbox.message is null or sent.message is null);

-- @invariant every delivery is acknowledged
select (select count(*) from ack) = (select count(*) from request);

-- @invariant a crash leaves both the points and the id, or neither
select not exists (select * from crash where is_recorded <> is_applied);

-- @state one message, delivered twice
insert into member values (1, 0);
-- @request consumer x2: message = 'order-7', member = 1, points = 10

-- @random a b m n p x
-- @state a duplicate for a member who has points
insert into member values ({a}, {x}), ({b}, {x});
-- @request consumer x2: message = 'order-{m}', member = {a}, points = {p}

-- @state a simulated crash (the second session notes what is committed at that moment)
insert into member values ({a}, {x}), ({b}, {x});
-- @request consumer: message = 'order-{m}', member = {a}, points = {p}
-- @session crash
insert into crash
select exists (select * from inbox), exists (select * from member where points <> {x});

-- @state an old message, and a new one with the same points
insert into member values ({a}, {x});
insert into inbox values ('order-{n}');
-- @request old: message = 'order-{n}', member = {a}, points = {p}
-- @request new: message = 'order-{m}', member = {a}, points = {p}

-- @state two different messages
insert into member values ({a}, {x});
-- @request first: message = 'order-{m}', member = {a}, points = {p}
-- @request second: message = 'order-{n}', member = {a}, points = {p}

-- @hint Both consumers find the inbox empty. Only the inbox's primary key can pick one winner.
-- @hint Insert the id first, with `on conflict do nothing`, and add the points only if `:ROW_COUNT` is 1.
-- @hint A crash between the two writes would lose the points for good. Put both between `begin` and `commit`.

-- @answer Insert the id first, in the same transaction
begin;
insert into inbox values (:message) on conflict do nothing;
\if :ROW_COUNT = 1
  update member set points = points + :points where id = :member;
\endif
commit;

-- @answer Do the work, and roll back on a duplicate id
begin;
update member set points = points + :points where id = :member;
insert into inbox values (:message);
\if :SQLSTATE = '23505'
  rollback;
\else
  commit;
\endif

-- @answer Take the write lock before the read (SQLite only)
begin immediate;
select count(*) as seen from inbox where message = :message \gset
\if :seen = 0
  update member set points = points + :points where id = :member;
  insert into inbox values (:message) on conflict do nothing;
\endif
commit;

-- @wrong Insert the id first, without a transaction
insert into inbox values (:message) on conflict do nothing;
\if :ROW_COUNT = 1
  update member set points = points + :points where id = :member;
\endif

-- @wrong Let the duplicate fail, so that it is never acknowledged
begin;
insert into inbox values (:message);
update member set points = points + :points where id = :member;
commit;

-- @caveat SQLite has one writer at a time, so `begin immediate` before the lookup is enough here.
-- On PostgreSQL both consumers would find the inbox empty: let the INSERT pick the winner.
