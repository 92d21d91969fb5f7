//! Lists the database errors that concurrency causes. The page, search and the tests pick up a new one.

/// An error message, with the playground's examples of it.
#[derive(Debug, Clone, Copy)]
pub struct DatabaseError {
    /// The anchor on the page.
    pub name: &'static str,
    /// The start of the message.
    pub title: &'static str,
    /// The databases that report it, with their codes.
    pub source: &'static str,
    /// Other texts of the error, which search matches.
    pub also: &'static [&'static str],
    /// The likely cause. Code is between backticks.
    pub cause: &'static str,
    /// The fix.
    pub fix: &'static str,
    /// The names of examples, each with the text of its link.
    pub examples: &'static [(&'static str, &'static str)],
    /// The name of the recipe, or empty if none fits.
    pub recipe: &'static str,
}

pub(super) const REPRODUCE: &str = "Reproduce it in SQL";
pub(super) const FIX: &str = "The fix in SQL";

/// The errors, in the order of the page.
pub const ERRORS: &[DatabaseError] = &[
    DatabaseError {
        name: "deadlock-detected",
        title: "deadlock detected",
        source: "PostgreSQL 40P01",
        also: &[
            "40P01",
            "PostgreSQL deadlock",
            "DeadlockDetected",
            "process waits for ShareLock on transaction",
            "DeadlockLoserDataAccessException",
            "ActiveRecord::Deadlocked",
            "chosen as the deadlock victim",
            "ORA-00060",
        ],
        cause: "Two transactions locked the same rows in opposite orders, and PostgreSQL aborted one. A foreign \
            key check also locks the parent row.",
        fix: "Lock rows in one order everywhere, such as by ID. Retry the whole transaction that was aborted.",
        examples: &[
            ("transfer-deadlock", REPRODUCE),
            ("transfer-lock-in-order", FIX),
            ("foreign-key-deadlock", "With a foreign key"),
        ],
        recipe: "row-locks",
    },
    DatabaseError {
        name: "deadlock-found",
        title: "Deadlock found when trying to get lock",
        source: "MySQL and MariaDB 1213",
        also: &[
            "1213",
            "ER_LOCK_DEADLOCK",
            "MySQL deadlock",
            "InnoDB gap lock",
            "try restarting transaction",
            "MySQLTransactionRollbackException",
            "LockAcquisitionException",
        ],
        cause: "Two transactions wait for each other's locks. At REPEATABLE READ, `for update` on a missing row \
            locks a gap. Both can hold that lock, and it blocks the other's insert.",
        fix: "Replace the locking read and the insert with one upsert, and lock existing rows in one order. Retry \
            the whole transaction that was rolled back.",
        examples: &[
            ("gap-lock", REPRODUCE),
            ("gap-lock-upsert", FIX),
            ("lost-update-share-lock-mysql", "With a shared lock"),
        ],
        recipe: "",
    },
    DatabaseError {
        name: "could-not-serialize",
        title: "could not serialize access",
        source: "PostgreSQL 40001",
        also: &[
            "40001",
            "SerializationFailure",
            "could not serialize access due to concurrent update",
            "due to read/write dependencies among transactions",
            "CannotAcquireLockException",
            "CannotSerializeTransactionException",
            "Prisma P2034: transaction failed due to a write conflict",
            "TransactionRetryWithProtoRefreshError",
            "ORA-08177",
        ],
        cause: "At REPEATABLE READ or SERIALIZABLE, PostgreSQL aborts a transaction that conflicts with a \
            concurrent one. The isolation level is working as intended. Spring can report this as \
            `CannotAcquireLockException`, as it does a MySQL deadlock or a lock timeout, so read the SQL error in it.",
        fix: "Retry the whole transaction, with its reads, a limited number of times. A lower level removes the \
            error and the protection.",
        examples: &[
            ("lost-update-repeatable-read-postgres", "A retry at REPEATABLE READ"),
            ("write-skew-serializable", "A retry at SERIALIZABLE"),
        ],
        recipe: "",
    },
    DatabaseError {
        name: "optimistic-lock-exception",
        title: "OptimisticLockException",
        source: "JPA; Rails StaleObjectError; SQLAlchemy StaleDataError; EF Core DbUpdateConcurrencyException",
        also: &[
            "ObjectOptimisticLockingFailureException",
            "StaleObjectStateException",
            "Hibernate: row was updated or deleted by another transaction",
            "batch update returned unexpected row count",
            "ActiveRecord: attempted to update a stale object",
            "expected to affect 1 row(s), but actually affected 0 row(s)",
            "ConcurrencyException",
            "WrongExpectedVersionException when appending to an event stream",
            "Sequelize OptimisticLockError",
            "TypeORM OptimisticLockVersionMismatchError",
            "Mongoose VersionError: no matching document found",
            "DynamoDB ConditionalCheckFailedException",
            "Elasticsearch version_conflict_engine_exception",
            "412 Precondition Failed: ETag mismatch",
            "Kubernetes: the object has been modified",
            "workers give up on version conflicts under contention",
        ],
        cause: "Another writer changed the row after this one had read it, so the version check matched no row. \
            The error prevented a lost update.",
        fix: "Retry from the read, in a new transaction and after a random delay. If the retries run out on a hot \
            row, use one atomic UPDATE or a row lock.",
        examples: &[
            ("optimistic-locking-no-retry", "The conflict in SQL"),
            ("optimistic-locking-retry", FIX),
        ],
        recipe: "optimistic-locking",
    },
    DatabaseError {
        name: "duplicate-key",
        title: "duplicate key value violates unique constraint",
        source: "PostgreSQL 23505; MySQL 1062, \u{201c}Duplicate entry\u{201d}; SQLite \u{201c}UNIQUE constraint failed\u{201d}",
        also: &[
            "duplicate key value",
            "23505",
            "1062",
            "Duplicate entry for key",
            "UNIQUE constraint failed",
            "UniqueViolation",
            "IntegrityError in get_or_create",
            "RecordNotUnique in find_or_create_by",
            "duplicate invoice, ticket or order numbers",
            "next number from max + 1 is given out twice",
            "DataIntegrityViolationException",
            "DuplicateKeyException",
            "ConstraintViolationException",
            "SequelizeUniqueConstraintError",
            "Prisma P2002 in a concurrent upsert",
            "ER_DUP_ENTRY",
            "E11000",
            "MultipleObjectsReturned",
            "concurrent requests both check that a user does not exist, and create it",
        ],
        cause: "If it happens only under load, two requests both found no row, and both inserted it. The unique \
            index refused the second.",
        fix: "Keep the index, and insert with an upsert: `on conflict` or `on duplicate key update`.",
        examples: &[
            ("get-or-create-unique-index", REPRODUCE),
            ("get-or-create-upsert", FIX),
            ("catch-and-select", "In a transaction on MySQL"),
        ],
        recipe: "",
    },
    DatabaseError {
        name: "database-is-locked",
        title: "database is locked",
        source: "SQLite SQLITE_BUSY",
        also: &["SQLITE_BUSY", "SQLITE_BUSY_SNAPSHOT", "sqlite3.OperationalError", "busy_timeout is ignored"],
        cause: "SQLite has one writer at a time. A transaction that reads first and then writes can fail at once \
            if another one writes, whatever the busy timeout is.",
        fix: "Start transactions that will write with `begin immediate`, set a busy timeout, and keep them short.",
        examples: &[("database-is-locked", REPRODUCE), ("database-is-locked-begin-immediate", FIX)],
        recipe: "",
    },
    DatabaseError {
        name: "lock-wait-timeout",
        title: "Lock wait timeout exceeded",
        source: "MySQL and MariaDB 1205; PostgreSQL 55P03, \u{201c}canceling statement due to lock timeout\u{201d}",
        also: &[
            "Lock wait timeout",
            "1205",
            "55P03",
            "innodb_lock_wait_timeout",
            "canceling statement due to lock timeout",
            "try restarting transaction",
            "PessimisticLockException",
            "LockTimeoutException",
            "LockNotAvailable: could not obtain lock on row",
            "connection pool exhausted while requests wait for a row lock",
            "idle in transaction",
        ],
        cause: "Another transaction held a lock for longer than this one may wait. Often it was left open, or \
            calls another service before it commits.",
        fix: "Find that transaction and shorten it. By default InnoDB rolls back only the statement that timed \
            out, so roll back the rest before you retry.",
        examples: &[("lost-update-for-update-mysql", "A lock wait in SQL")],
        recipe: "row-locks",
    },
];
