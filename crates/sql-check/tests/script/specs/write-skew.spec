# Without permutation lines every order runs. No step blocks.

setup { create table shift (doctor int primary key, on_call bool); insert into shift values (1, true), (2, true); }
teardown { drop table shift; }

session one
setup { begin isolation level repeatable read; }
step leave1 { update shift set on_call = false where doctor = 1 and (select count(*) from shift where on_call) > 1; }
step commit1 { commit; }

session two
setup { begin isolation level repeatable read; }
step leave2 { update shift set on_call = false where doctor = 2 and (select count(*) from shift where on_call) > 1; }
step commit2 { commit; }
