# A deferrable transaction waits for a safe snapshot, without a lock.

setup { create table ledger (amount int); insert into ledger values (1); }
teardown { drop table ledger; }

session writer
setup { begin isolation level serializable; }
step write { update ledger set amount = 2; }
step commit { commit; }

session reporter
setup { begin isolation level serializable read only deferrable; }
step report { select amount from ledger; }
teardown { commit; }

permutation write report commit
