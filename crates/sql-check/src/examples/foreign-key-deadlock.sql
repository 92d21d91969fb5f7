-- FOR UPDATE on the parent
-- The foreign key check needs FOR KEY SHARE on the project, which FOR UPDATE blocks.
-- @database postgres

-- @setup
create table project (id int primary key, state text not null);
create table task (id int primary key, project_id int not null references project, note text);
insert into project values (1, 'open');
insert into task values (1, 1, 'new');

-- @session pauser
begin;
select id from project where id = 1 for update;
select id from task where project_id = 1 for update;
update project set state = 'paused' where id = 1;
commit;

-- @session worker
begin;
update task set note = 'working' where id = 1;
insert into task values (2, 1, 'follow-up');
commit;

-- @invariant both transactions committed
select (select state from project) = 'paused' and (select count(*) from task) = 2;
