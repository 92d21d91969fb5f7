-- A query ends with both a semicolon and \gset.
-- @setup
create table counter (n int);
insert into counter values (0);
-- @session worker x2
select n from counter; \gset
update counter set n = :n + 1;
-- @invariant both increments count
select n = 2 from counter;
