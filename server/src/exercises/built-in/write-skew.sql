-- @title Nobody is on call
-- @summary Two doctors each see the other on call, and both leave.
-- @task The handler takes the doctor `:doctor` off call, unless that doctor is the last one on call in the shift `:shift`.
-- A doctor whose colleague stays must be allowed to leave.
-- @database postgres
-- @recipe row-locks

-- @setup
create table doctor (id integer primary key, shift integer not null, on_call boolean not null);

-- @handler retry 3
begin;

select count(*) as on_call from doctor
where shift = :shift and on_call \gset

\if :on_call > 1
  update doctor set on_call = false
  where id = :doctor;
\endif

commit;

-- @invariant every shift has a doctor on call
select not exists (select shift from initial_doctor except select shift from doctor where on_call);

-- @invariant no doctor is refused while a colleague stays
select not exists (
  select id, shift from doctor as d
  where on_call and id in (select doctor from request)
    and exists (select * from doctor where shift = d.shift and on_call and id <> d.id));

-- @invariant only the doctors who asked have changed
select not exists (
  select id from initial_doctor as was full join doctor using (id)
  where was.shift is distinct from doctor.shift
    or was.on_call <> doctor.on_call and id not in (select doctor from request));

-- @state two doctors, and both want to leave
insert into doctor values (1, 1, true), (2, 1, true);
-- @request alice: doctor = 1, shift = 1
-- @request bob: doctor = 2, shift = 1

-- @random a b c d s t
-- @state a third doctor is off call
insert into doctor values ({a}, {s}, true), ({b}, {s}, true), ({c}, {s}, false), ({d}, {t}, true);
-- @request alice: doctor = {a}, shift = {s}
-- @request bob: doctor = {b}, shift = {s}

-- @state only the first wants to leave
insert into doctor values ({a}, {s}, true), ({b}, {s}, true), ({c}, {s}, false), ({d}, {t}, true);
-- @request alice: doctor = {a}, shift = {s}
-- @session idle
select 1;

-- @state only the second wants to leave
insert into doctor values ({a}, {s}, true), ({b}, {s}, true), ({c}, {s}, false), ({d}, {t}, true);
-- @request bob: doctor = {b}, shift = {s}
-- @session idle
select 1;

-- @state two of three want to leave
insert into doctor values ({a}, {s}, true), ({b}, {s}, true), ({c}, {s}, true), ({d}, {t}, true);
-- @request alice: doctor = {a}, shift = {s}
-- @request bob: doctor = {b}, shift = {s}

-- @hint Each transaction writes a different row, so no lock and no REPEATABLE READ makes them conflict.
-- @hint Lock the rows that the decision depends on, or let PostgreSQL find the conflict.
-- @hint Start with `begin isolation level serializable;`. The handler is retried after a serialization failure.

-- @answer Use SERIALIZABLE, and retry
begin isolation level serializable;
select count(*) as on_call from doctor where shift = :shift and on_call \gset
\if :on_call > 1
  update doctor set on_call = false where id = :doctor;
\endif
commit;

-- @answer Lock the shift's doctors before counting
begin;
select id from doctor where shift = :shift order by id for update;
select count(*) as on_call from doctor where shift = :shift and on_call \gset
\if :on_call > 1
  update doctor set on_call = false where id = :doctor;
\endif
commit;

-- @wrong Use REPEATABLE READ
begin isolation level repeatable read;
select count(*) as on_call from doctor where shift = :shift and on_call \gset
\if :on_call > 1
  update doctor set on_call = false where id = :doctor;
\endif
commit;

-- @wrong Count inside the UPDATE
update doctor set on_call = false
where id = :doctor and (select count(*) from doctor where shift = :shift and on_call) > 1;
