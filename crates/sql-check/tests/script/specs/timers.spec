# Waits that the server ends: a lock timeout, a deadlock, and a backend that terminates itself.

setup { create table door (id int primary key); insert into door values (1), (2); }
teardown { drop table door; }

session left
setup { begin; set deadlock_timeout = '60s'; }
step left1 { select id from door where id = 1 for update; }
step left2 { select id from door where id = 2 for update; }
step left_end { commit; }

session right
setup { begin; set deadlock_timeout = '10ms'; }
step hurry { set local lock_timeout = '10ms'; }
step right1 { select id from door where id = 1 for update; }
step right2 { select id from door where id = 2 for update; }
step right_end { commit; }

session quitter
step quit { select pg_terminate_backend(pg_backend_pid()); }

permutation left1 hurry right1(*) right_end left_end
permutation left1 right2 left2(right1) right1(*) right_end left_end quit
