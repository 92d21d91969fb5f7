-- The count inside the claim
-- The statement's snapshot does not see the other worker's uncommitted claim.
-- @database postgres

-- @setup
create table job (id int primary key, state text not null);
insert into job values (1, 'queued'), (2, 'queued');

-- @session worker x2
update job set state = 'running'
where id = (select id from job where state = 'queued' order by id limit 1 for update skip locked)
  and (select count(*) from job where state = 'running') < 1;

-- @invariant at most one job runs
select count(*) <= 1 from job where state = 'running';
