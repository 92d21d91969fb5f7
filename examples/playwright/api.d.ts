// Generated from Interleave's OpenAPI document by `npm run types`. Do not edit.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export interface components {
    schemas: {
        /** @description The response to an order that was placed. */
        OrderPlaced: {
            /**
             * Format: uint64
             * @description The row's `id` in `orders`.
             */
            id: number;
            /** @description The product. */
            product: string;
        };
        /** @description One statement as it was sent: the template and its bound values. */
        Sql: {
            /** @description The text, with placeholders. */
            text: string;
            /** @description The values, in order. */
            values?: components["schemas"]["Value"][];
        };
        /** @description The response to a trigger. */
        SystemAccepted: {
            /**
             * Format: uint64
             * @description The number of the trigger's result. Its notice on the feed has the same id.
             */
            action: number;
            /** @description The audit's totals. */
            anomalies: components["schemas"]["SystemAnomalies"];
            /**
             * Format: uint64
             * @description Milliseconds since the shop was created.
             */
            at_ms: number;
            /** @description The totals since the start or the last reset. */
            counters: components["schemas"]["SystemCounters"];
            /** @description The parts that are down at the moment. */
            down: components["schemas"]["SystemDown"];
            /** @description The engines that were asked for. */
            engine: components["schemas"]["SystemEngines"];
            /** @description The sizes of the backlogs. */
            gauges: components["schemas"]["SystemGauges"];
            /** @description The time from an event's commit to its first handling; null if nothing was handled lately. */
            handling?: components["schemas"]["SystemLatency"] | null;
            /**
             * @description The part of `anomalies` that has no wrong row now: lost events that a later event made up for, oversold units
             *     that a restock covered, and the anomalies of pruned orders.
             * @default {
             *       "double_compensations": 0,
             *       "double_shipments": 0,
             *       "duplicate_orders": 0,
             *       "lost_events": 0,
             *       "lost_updates": 0,
             *       "oversold": 0,
             *       "stale_views": 0,
             *       "stranded_units": 0
             *     }
             */
            harmless?: components["schemas"]["SystemAnomalies"];
            /** @description The shop's id. */
            id: string;
            /** @description True when nothing is in flight, queued or unaudited. */
            idle: boolean;
            /** @description The time from a request to its response; 0 if there was none in the last five seconds. */
            latency: components["schemas"]["SystemLatency"];
            /**
             * Format: uint64
             * @description The orders that lack their shipment, their compensation or their latest view because events were lost.
             * @default 0
             */
            orders_missing_events?: number;
            /**
             * @description Whether the server has almost no processor time left.
             * @default false
             */
            overloaded?: boolean;
            /** @description The switches. */
            protections: components["schemas"]["SystemProtections"];
            /**
             * @description Whether the broker's link in `down.cut` was cut by a random fault.
             * @default false
             */
            random_cut?: boolean;
            /** @description Why no random fault strikes although they are switched on, as a sentence. */
            random_faults_note?: string | null;
            /**
             * @description The anomalies that repairs and replays have removed since the start or the last reset.
             * @default {
             *       "double_compensations": 0,
             *       "double_shipments": 0,
             *       "duplicate_orders": 0,
             *       "lost_events": 0,
             *       "lost_updates": 0,
             *       "oversold": 0,
             *       "stale_views": 0,
             *       "stranded_units": 0
             *     }
             */
            repaired?: components["schemas"]["SystemAnomalies"];
            /** @description The flash sale, if one is on. */
            sale?: components["schemas"]["SystemSale"] | null;
            /** @description Whether it is running, degraded or stopped. */
            state: components["schemas"]["SystemState"];
            /** @description Why the background traffic is below `traffic.orders_per_s`, if the server has lowered it. */
            throttle?: components["schemas"]["SystemThrottle"] | null;
            /** @description The load. */
            traffic: components["schemas"]["SystemTraffic"];
            /** @description The engines' names and versions. */
            versions: components["schemas"]["SystemEngineNames"];
        };
        /** @description A trigger. Each one places the orders that it needs. */
        SystemAction: {
            /**
             * Format: uint64
             * @description The number of orders; 16 if left out.
             */
            clients?: number | null;
            /** @constant */
            kind: "burst";
        } | {
            /** @constant */
            kind: "lose-response";
        } | {
            /** @constant */
            kind: "crash";
            /** @description The process that crashes. */
            target: components["schemas"]["SystemProcess"];
        } | {
            /** @constant */
            kind: "cut";
            /** @description The link to cut. */
            target: components["schemas"]["SystemLink"];
        } | {
            /** @constant */
            kind: "restore";
            /** @description The link to restore. */
            target: components["schemas"]["SystemLink"];
        } | {
            /** @constant */
            kind: "duplicate";
        } | {
            /** @constant */
            kind: "reorder";
        } | {
            /** @constant */
            kind: "slow-consumer";
        } | {
            /** @constant */
            kind: "poison";
        } | {
            /** @constant */
            kind: "redrive";
        } | {
            /**
             * Format: uint64
             * @description The units for each product; 100 if left out.
             */
            amount?: number | null;
            /** @constant */
            kind: "restock";
            /** @description Only this product; all but tickets if left out. */
            product?: string | null;
        } | {
            /**
             * Format: uint64
             * @description Seconds until it opens; 3 if left out.
             */
            countdown_s?: number | null;
            /** @constant */
            kind: "flash-sale";
            /**
             * Format: uint64
             * @description The simulated wait between read and write; 500 if left out.
             */
            payment_check_ms?: number | null;
            /**
             * Format: uint64
             * @description The number of tickets; 5 if left out.
             */
            tickets?: number | null;
        } | {
            /** @constant */
            kind: "end-sale";
        } | {
            /** @constant */
            kind: "reset";
        } | {
            /** @constant */
            kind: "rebalance";
        } | {
            /** @constant */
            kind: "hold";
        } | {
            /** @description The event's id. */
            event: string;
            /**
             * @description Whether it also stays held, so that it can be delivered again.
             * @default false
             */
            keep?: boolean;
            /** @constant */
            kind: "deliver";
        } | {
            /** @constant */
            kind: "release";
        } | {
            /** @constant */
            kind: "pause-holder";
        } | {
            /** @constant */
            kind: "decline-payment";
        } | {
            /** @constant */
            kind: "hot-key";
        } | {
            /** @constant */
            kind: "add-partition";
        } | {
            /** @constant */
            kind: "hold-writes";
        } | {
            /**
             * Format: uint64
             * @description The buyer's number.
             */
            buyer: number;
            /** @constant */
            kind: "step";
        } | {
            /** @constant */
            kind: "hold-declined";
        } | {
            /** @description `lost_updates`, `stale_views`, `lost_events` or `stranded_units`. SQL cannot repair the others. */
            anomaly: components["schemas"]["SystemAnomalyKind"];
            /** @constant */
            kind: "repair";
        } | {
            /** @description The receiver of the events. */
            into: components["schemas"]["SystemReplayTarget"];
            /** @constant */
            kind: "replay";
            /**
             * Format: uint64
             * @description Only this order; the orders with a stale view if left out.
             */
            order_id?: number | null;
        } | {
            /** @constant */
            kind: "read-back";
            /**
             * @description Whether the link to the broker is cut until the read has ended.
             * @default false
             */
            outage?: boolean;
            /**
             * @description Whether the read waits for the order's version.
             * @default false
             */
            wait?: boolean;
        } | {
            /** @constant */
            kind: "spike";
        } | {
            /** @constant */
            kind: "carrier-down";
        };
        /** @description The effect of one trigger on the orders that it placed or struck. */
        SystemActionResult: {
            /**
             * Format: uint64
             * @description The trigger's number.
             */
            action: number;
            /**
             * @description The audit's totals among those orders. Lost updates and oversold units are counted for a burst, a hot key, a
             *     paused holder and a sale: as the rise on their product.
             */
            anomalies: components["schemas"]["SystemAnomalies"];
            /** @description The counters among those orders and the refused ones. */
            counters: components["schemas"]["SystemCounters"];
            /** @description The reason why it did not strike. */
            error?: string | null;
            /** @description The evidence for the first anomaly of each kind, as ids for `/anomalies/{n}`. */
            evidence: number[];
            /**
             * Format: uint64
             * @description How long the inbox kept its ids, in seconds, if it forgot them while the result was open.
             */
            inbox_keeps_s?: number | null;
            /** @description The trigger's kind. */
            kind: string;
            /** @description True while its outage or its sale lasts, or its events or writes are held. More orders can then join, and `settled` can turn false again. */
            ongoing: boolean;
            /** @description The ids of its orders, oldest first: at most 2,000. Refused orders have no row and are not listed. */
            orders: number[];
            /**
             * Format: uint64
             * @description If events were lost, the orders that this has left incomplete.
             */
            orders_missing_events?: number | null;
            /** @description The switches when it struck. */
            protections: components["schemas"]["SystemProtections"];
            /** @description The answer to the read of a `read-back`. */
            read?: components["schemas"]["SystemReadOutcome"] | null;
            /** @description The statements and rows of a `repair`. */
            repair?: components["schemas"]["SystemRepair"] | null;
            /**
             * Format: uint64
             * @description The replicas of the order service when it struck.
             */
            replicas: number;
            /** @description By table, the rows of at most 64 of its orders when it settled, oldest first. Wrong orders are preferred. */
            rows: {
                [key: string]: {
                    [key: string]: components["schemas"]["Value"];
                }[];
            };
            /** @description True once the audit has judged all its orders. An order with a dead letter counts as judged. */
            settled: boolean;
            /** @description By product, the longest time from request to response among its orders, in milliseconds. */
            slowest_ms: {
                [key: string]: number;
            };
            /** @description The protections that were switched after it struck and before it settled. */
            switched: components["schemas"]["SystemProtection"][];
            /** @description The trigger as it was sent. */
            trigger: components["schemas"]["SystemAction"];
            /** @description True if it struck more orders than are followed, or if a replay has reached its limit. */
            truncated: boolean;
            /** @description By table, the wrong ones among `rows`. */
            wrong: {
                [key: string]: components["schemas"]["SystemWrongRow"][];
            };
        };
        /** @description The totals of the anomalies that the audit has found. */
        SystemAnomalies: {
            /**
             * Format: uint64
             * @description Surplus compensations per order.
             */
            double_compensations: number;
            /**
             * Format: uint64
             * @description Surplus shipments per order.
             */
            double_shipments: number;
            /**
             * Format: uint64
             * @description Surplus orders per request key.
             */
            duplicate_orders: number;
            /**
             * Format: uint64
             * @description Committed events that never reached the broker.
             */
            lost_events: number;
            /**
             * Format: uint64
             * @description Over all products: orders - (supplied + returned - amount).
             */
            lost_updates: number;
            /**
             * Format: uint64
             * @description Over all products: orders beyond the units supplied at the time. A restock does not lower it.
             */
            oversold: number;
            /**
             * Format: uint64
             * @description Views behind an event that was handled.
             */
            stale_views: number;
            /**
             * Format: uint64
             * @description Cancelled orders whose unit was not returned.
             */
            stranded_units: number;
        };
        /** @description A kind of anomaly that the audit of the tables can find. */
        SystemAnomalyKind: "lost_updates" | "oversold" | "duplicate_orders" | "lost_events" | "double_shipments" | "stale_views" | "stranded_units" | "double_compensations";
        /** @description The wait between two attempts of optimistic locking. No wait is longer than 200 ms. */
        SystemBackoff: "immediate" | "fixed" | "exponential" | "exponential-jitter";
        /** @description One of the two buyers. */
        SystemBuyer: {
            /**
             * Format: uint64
             * @description The buyer's number: 1 or 2.
             */
            buyer: number;
            /** @description The step before which the buyer has stopped, or in which it waits; null once it is done. */
            next?: components["schemas"]["SystemBuyerStep"] | null;
            /**
             * Format: uint64
             * @description The buyer's order.
             */
            order_id: number;
            /** @description Whether the buyer can take that step. */
            state: components["schemas"]["SystemBuyerState"];
        };
        /** @description Whether a buyer can take a step. */
        SystemBuyerState: "ready" | "waiting" | "done";
        /** @description A step that a buyer takes. */
        SystemBuyerStep: "read" | "write";
        /** @description A query for one kind of anomaly, and the rows that it returns. */
        SystemCheck: {
            /** @description The columns in the query's order. */
            columns: string[];
            /** @description The first 1,000 rows. */
            rows: {
                [key: string]: components["schemas"]["Value"];
            }[];
            /** @description The query, which reads only the shop's tables. */
            sql: string;
            /** @description Whether more rows match. */
            truncated: boolean;
        };
        /** @description A statement, a part of one, or a comment for a step that is not SQL. */
        SystemCodeLine: {
            /** @description Whether this play's outcome depends on this line. A copy needs the other lines too. */
            decides: boolean;
            /** @description Whether the protection adds this line. */
            is_added: boolean;
            /** @description Whether the line was not reached. A statement is then shown as it ran for the first delivery. */
            is_skipped: boolean;
            /** @description Whether that outcome damages the data. */
            is_wrong: boolean;
            /** @description A comment at the end of a statement's line, without its `--`. */
            remark?: string | null;
            /** @description The outcome of the statement that ends on this line, in a few words. */
            result?: string | null;
            /**
             * Format: uint64
             * @description The `seq` of the trace's step to which the line belongs.
             */
            seq: number;
            /** @description The whole statement with its values; null for a comment, and for a clause that only another database needs. */
            statement?: string | null;
            /** @description The line, in which "…" stands for bookkeeping columns. A comment begins with `--`. */
            text: string;
        };
        /** @description The handling of a cancelled order's unit. */
        SystemCompensation: "none" | "saga";
        /** @description Totals since the start or the last reset. `orders` is counted in the table, the others in the journal. */
        SystemCounters: {
            /**
             * Format: uint64
             * @description Background customers whose order was confirmed within their timeout.
             */
            answered_in_time: number;
            /**
             * Format: uint64
             * @description Units that a compensation returned to the stock.
             */
            compensations: number;
            /**
             * Format: uint64
             * @description Writes refused by a version, a fence or the database.
             */
            conflicts: number;
            /**
             * Format: uint64
             * @description Deliveries that the inbox dropped.
             */
            duplicates_dropped: number;
            /**
             * Format: uint64
             * @description Events that came early and were put into the buffer.
             */
            events_buffered: number;
            /**
             * Format: uint64
             * @description Orders that used up their attempts. They also count as refused.
             */
            gave_up: number;
            /**
             * Format: uint64
             * @description Deliveries that consumers acknowledged.
             */
            handled: number;
            /**
             * Format: uint64
             * @description Waits for a lease or a mutex, and waits for a database lock that lasted at least 25 ms.
             */
            lock_waits: number;
            /**
             * Format: uint64
             * @description Orders committed.
             */
            orders: number;
            /**
             * Format: uint64
             * @description Events that the broker accepted.
             */
            published: number;
            /**
             * Format: uint64
             * @description Orders refused: sold out, not on sale, out of retries, or failed in an outage or an overload.
             */
            refused: number;
            /**
             * Format: uint64
             * @description The relay's reads of the outbox. Those that only guard against a missed commit in an idle shop are left out.
             */
            relay_queries: number;
            /**
             * Format: uint64
             * @description Repeated requests that got the stored response.
             */
            requests_replayed: number;
            /**
             * Format: uint64
             * @description Requests that background customers sent again after their timeout.
             */
            resends: number;
            /**
             * Format: uint64
             * @description Attempts after the first.
             */
            retries: number;
            /**
             * Format: uint64
             * @description Background customers who stayed away, because 64 orders or 30,000 events were waiting.
             */
            skipped_orders: number;
            /**
             * Format: uint64
             * @description Late events that the version check kept out of the view. A second delivery of an event is not counted.
             */
            stale_events_ignored: number;
            /**
             * Format: uint64
             * @description Background customers who left without a response. Their orders may have been placed.
             */
            timed_out: number;
            /**
             * Format: uint64
             * @description Writes that a fence rejected. They also count as conflicts.
             */
            writes_fenced: number;
        };
        /** @description Deduplication of events. */
        SystemDedup: "none" | "inbox";
        /** @description The parts of a shop that are down at the moment. */
        SystemDown: {
            /** @description Whether the carrier refuses shipments. */
            carrier: boolean;
            /** @description Processes that have crashed and not yet restarted. */
            crashed: components["schemas"]["SystemProcess"][];
            /** @description Links that a trigger or a random fault has cut. */
            cut: components["schemas"]["SystemLink"][];
            /** @description Consumers that stall, from 0. */
            stalled: number[];
            /**
             * @description Engines that do not answer although no trigger cut them: `database`, `broker` or `locks`, with the error.
             *     `disk` is among them while the database's disk refuses writes.
             */
            unreachable: {
                [key: string]: string;
            };
        };
        /** @description The engines' own names and versions. */
        SystemEngineNames: {
            /** @description For instance `NATS 2.9.10`. */
            broker: string;
            /** @description For instance `lease table`. */
            locks: string;
            /** @description For instance `SQLite 3.51.3`. */
            store: string;
        };
        /** @description The engines that a shop runs on, named as in a spec. */
        SystemEngines: {
            /**
             * @description `embedded`, `nats`, `kafka` or `rabbitmq`.
             * @default embedded
             */
            broker?: string;
            /**
             * @description `lease-table`, `raft` or `zookeeper`.
             * @default lease-table
             */
            locks?: string;
            /**
             * @description `sqlite` or `postgres`.
             * @default sqlite
             */
            store?: string;
        };
        /** @description The sizes of the backlogs at one moment. */
        SystemGauges: {
            /**
             * Format: uint64
             * @description The events that wait in the buffer.
             */
            buffer_depth: number;
            /**
             * Format: uint64
             * @description Messages in the broker that are not acknowledged.
             */
            consumer_lag: number;
            /**
             * Format: uint64
             * @description Messages that wait for a redrive.
             */
            dead_letters: number;
            /**
             * Format: uint64
             * @description The ids in the inbox, counted once a second.
             */
            inbox_rows: number;
            /**
             * Format: uint64
             * @description Unsent rows in the outbox.
             */
            outbox_depth: number;
            /**
             * Format: uint64
             * @description The age of the oldest unsent row.
             */
            outbox_oldest_ms: number;
            /** @description The lag of each partition. */
            partition_lag: number[];
            /**
             * Format: uint64
             * @description The relay's speed limit in force, in events a second; 0 for none.
             */
            relay_limit_per_s: number;
            /** @description The orders at each writer, including the one that it works on. */
            writer_backlog: number[];
        };
        /** @description All held events and buyers of a shop. */
        SystemHeld: {
            /**
             * @description The two buyers of the latest `hold-writes`, until another trigger follows it.
             * @default []
             */
            buyers?: components["schemas"]["SystemBuyer"][];
            /** @description The events, by order and version. */
            events: components["schemas"]["SystemHeldEvent"][];
        };
        /** @description An event that waits for a `deliver` or a `release`. */
        SystemHeldEvent: {
            /** @description The event's id. */
            event: string;
            /**
             * Format: uint64
             * @description The event's order.
             */
            order_id: number;
            /**
             * Format: uint64
             * @description 1 for placed, 2 for paid or cancelled, and 3 for shipped.
             */
            version: number;
        };
        /** @description The times that recent orders or events took: those of the 1.5 s before the newest. */
        SystemLatency: {
            /**
             * Format: uint64
             * @description The median, in microseconds.
             */
            p50_us: number;
            /**
             * Format: uint64
             * @description The 95th percentile, in microseconds.
             */
            p95_us: number;
        };
        /** @description A connection that can be cut. */
        SystemLink: "broker" | "database";
        /** @description The code that decides how a scene ends, with its transaction's bounds, its guards and its branches. */
        SystemListing: {
            /** @description A warning for a reader who copies or changes the code. */
            caveat?: string | null;
            /** @description The lines. */
            lines: components["schemas"]["SystemCodeLine"][];
            /**
             * Format: uint64
             * @description The order whose trace has the statements.
             */
            order_id: number;
            /** @description The actor and the moment, such as "The consumer, on the second delivery". */
            title: string;
        };
        /** @description One page of a table, newest first, with its wrong rows marked. */
        SystemMarkedRows: {
            /** @description The columns in the table's order. */
            columns: string[];
            /**
             * Format: uint64
             * @description The value of `before` for the next page; null on the last one.
             */
            next?: number | null;
            /** @description The rows. */
            rows: {
                [key: string]: components["schemas"]["Value"];
            }[];
            /** @description The rows in which the audit has found an anomaly. */
            wrong: components["schemas"]["SystemWrongRow"][];
        };
        /** @description The handling of a late event in the view. */
        SystemOrdering: "last-write-wins" | "version-check" | "buffer";
        /** @description The progress of a play. */
        SystemPlayState: "ready" | "playing" | "ended" | "failed";
        /** @description A process of the shop that can crash. */
        SystemProcess: "service" | "relay" | "consumer";
        /** @description One of the switches. */
        SystemProtection: "stock" | "requests" | "publishing" | "routing" | "dedup" | "ordering" | "compensation";
        /** @description The position of all switches. */
        SystemProtections: {
            /** @description The handling of a cancelled order's unit. */
            compensation: components["schemas"]["SystemCompensation"];
            /** @description Deduplication of events. */
            dedup: components["schemas"]["SystemDedup"];
            /** @description The handling of a late event in the view. */
            ordering: components["schemas"]["SystemOrdering"];
            /** @description The way in which events reach the broker. */
            publishing: components["schemas"]["SystemPublishing"];
            /** @description Deduplication of requests. */
            requests: components["schemas"]["SystemRequests"];
            /** @description The assignment of events to consumers. */
            routing: components["schemas"]["SystemRouting"];
            /** @description Concurrency control on the stock row. */
            stock: components["schemas"]["SystemStock"];
        };
        /** @description New positions for some switches. */
        SystemProtectionsPatch: {
            /** @description The handling of a cancelled order's unit. */
            compensation?: components["schemas"]["SystemCompensation"] | null;
            /** @description Deduplication of events. */
            dedup?: components["schemas"]["SystemDedup"] | null;
            /** @description The handling of a late event in the view. */
            ordering?: components["schemas"]["SystemOrdering"] | null;
            /** @description The way in which events reach the broker. */
            publishing?: components["schemas"]["SystemPublishing"] | null;
            /** @description Deduplication of requests. */
            requests?: components["schemas"]["SystemRequests"] | null;
            /** @description The assignment of events to consumers. */
            routing?: components["schemas"]["SystemRouting"] | null;
            /** @description Concurrency control on the stock row. */
            stock?: components["schemas"]["SystemStock"] | null;
        };
        /** @description The way in which events reach the broker. */
        SystemPublishing: "after-commit" | "outbox";
        /** @description The answer that a buyer gets who reads the view right after ordering. */
        SystemReadOutcome: "missed" | "found" | "timed-out";
        /** @description The work of one repair. */
        SystemRepair: {
            /** @description The repaired rows, as they are after the repair. */
            after: components["schemas"]["SystemRows"];
            /** @description The first few products or orders, before the repair. */
            before: components["schemas"]["SystemRows"];
            /**
             * Format: uint64
             * @description The stock rows recounted, views rebuilt, events queued or units returned.
             */
            changed: number;
            /**
             * Format: uint64
             * @description The orders that were left alone, because their events are on their way, held, buffered or dead letters.
             */
            skipped: number;
            /** @description The statements of the first transaction, with their values. */
            statements: string[];
            /** @description Whether the cause is still switched on, so that the damage will return. */
            will_return: boolean;
        };
        /** @description The receiver of replayed events. */
        SystemReplayTarget: "consumers" | "view";
        /** @description Deduplication of requests. */
        SystemRequests: "none" | "idempotency-key";
        /** @description The assignment of events to consumers. */
        SystemRouting: "shared-queue" | "partition-by-key";
        /** @description One page of a table, newest first. */
        SystemRows: {
            /** @description The columns in the table's order. */
            columns: string[];
            /**
             * Format: uint64
             * @description The value of `before` for the next page; null on the last one.
             */
            next?: number | null;
            /** @description The rows. */
            rows: {
                [key: string]: components["schemas"]["Value"];
            }[];
        };
        /** @description A flash sale. */
        SystemSale: {
            /** @description The nicknames on the first 200 of those orders, oldest first; empty where none was given. */
            holders: string[];
            /**
             * Format: uint64
             * @description When it opens, on the clock of `at_ms`.
             */
            opens_at_ms: number;
            /**
             * Format: uint64
             * @description The simulated wait between read and write.
             */
            payment_check_ms: number;
            /** @description The product to order. */
            product: string;
            /**
             * Format: uint64
             * @description The orders for it, including pruned ones.
             */
            sold: number;
            /**
             * Format: uint64
             * @description Tickets on sale.
             */
            tickets: number;
        };
        /** @description One side of a scene, as far as a shop has played it. */
        SystemScenePlay: {
            /** @description The transaction that decides, once the play has ended. */
            code?: components["schemas"]["SystemListing"] | null;
            /** @description The reason why the play failed. */
            error?: string | null;
            /**
             * Format: uint64
             * @description The play's number. Each request to a shop gets a higher one.
             */
            number: number;
            /** @description The result of each trigger that has been pressed. */
            results: components["schemas"]["SystemActionResult"][];
            /** @description The scene's name. */
            scene: string;
            /**
             * Format: uint
             * @description The side's index.
             */
            side: number;
            /** @description The progress. */
            state: components["schemas"]["SystemPlayState"];
            /** @description The steps of all the play's orders so far, without their SQL, by order. */
            traces: components["schemas"]["SystemTrace"][];
        };
        /** @description The body that creates a shop. Everything is optional. */
        SystemSettings: {
            /**
             * @description The engines.
             * @default {
             *       "broker": "embedded",
             *       "locks": "lease-table",
             *       "store": "sqlite"
             *     }
             */
            engine?: components["schemas"]["SystemEngines"];
            /**
             * @description Switches that are not named are on.
             * @default {}
             */
            protections?: components["schemas"]["SystemProtectionsPatch"];
            /**
             * @description The load.
             * @default {}
             */
            traffic?: components["schemas"]["SystemTrafficPatch"];
        };
        /** @description The state of a shop. */
        SystemState: "running" | "degraded" | "stopped";
        /** @description Everything about a shop at one moment. */
        SystemStatus: {
            /** @description The audit's totals. */
            anomalies: components["schemas"]["SystemAnomalies"];
            /**
             * Format: uint64
             * @description Milliseconds since the shop was created.
             */
            at_ms: number;
            /** @description The totals since the start or the last reset. */
            counters: components["schemas"]["SystemCounters"];
            /** @description The parts that are down at the moment. */
            down: components["schemas"]["SystemDown"];
            /** @description The engines that were asked for. */
            engine: components["schemas"]["SystemEngines"];
            /** @description The sizes of the backlogs. */
            gauges: components["schemas"]["SystemGauges"];
            /** @description The time from an event's commit to its first handling; null if nothing was handled lately. */
            handling?: components["schemas"]["SystemLatency"] | null;
            /**
             * @description The part of `anomalies` that has no wrong row now: lost events that a later event made up for, oversold units
             *     that a restock covered, and the anomalies of pruned orders.
             * @default {
             *       "double_compensations": 0,
             *       "double_shipments": 0,
             *       "duplicate_orders": 0,
             *       "lost_events": 0,
             *       "lost_updates": 0,
             *       "oversold": 0,
             *       "stale_views": 0,
             *       "stranded_units": 0
             *     }
             */
            harmless?: components["schemas"]["SystemAnomalies"];
            /** @description The shop's id. */
            id: string;
            /** @description True when nothing is in flight, queued or unaudited. */
            idle: boolean;
            /** @description The time from a request to its response; 0 if there was none in the last five seconds. */
            latency: components["schemas"]["SystemLatency"];
            /**
             * Format: uint64
             * @description The orders that lack their shipment, their compensation or their latest view because events were lost.
             * @default 0
             */
            orders_missing_events?: number;
            /**
             * @description Whether the server has almost no processor time left.
             * @default false
             */
            overloaded?: boolean;
            /** @description The switches. */
            protections: components["schemas"]["SystemProtections"];
            /**
             * @description Whether the broker's link in `down.cut` was cut by a random fault.
             * @default false
             */
            random_cut?: boolean;
            /** @description Why no random fault strikes although they are switched on, as a sentence. */
            random_faults_note?: string | null;
            /**
             * @description The anomalies that repairs and replays have removed since the start or the last reset.
             * @default {
             *       "double_compensations": 0,
             *       "double_shipments": 0,
             *       "duplicate_orders": 0,
             *       "lost_events": 0,
             *       "lost_updates": 0,
             *       "oversold": 0,
             *       "stale_views": 0,
             *       "stranded_units": 0
             *     }
             */
            repaired?: components["schemas"]["SystemAnomalies"];
            /** @description The flash sale, if one is on. */
            sale?: components["schemas"]["SystemSale"] | null;
            /** @description Whether it is running, degraded or stopped. */
            state: components["schemas"]["SystemState"];
            /** @description Why the background traffic is below `traffic.orders_per_s`, if the server has lowered it. */
            throttle?: components["schemas"]["SystemThrottle"] | null;
            /** @description The load. */
            traffic: components["schemas"]["SystemTraffic"];
            /** @description The engines' names and versions. */
            versions: components["schemas"]["SystemEngineNames"];
        };
        /** @description One step of an order. Fields that do not apply to its kind are left out. */
        SystemStep: {
            /**
             * Format: uint32
             * @description The orders that were at the writer before this one.
             */
            ahead?: number | null;
            /** @description Whether the event is "cancelled", which takes the place of "paid" as version 2. */
            cancelled?: boolean;
            /**
             * Format: uint8
             * @description The consumer, from 0.
             */
            consumer?: number | null;
            /**
             * Format: int64
             * @description The higher token that the stock row has seen.
             */
            fence?: number | null;
            /** @description Whether the event came out of the buffer. */
            from_buffer?: boolean;
            /**
             * Format: uint8
             * @description The partition that the order's key had before.
             */
            from_partition?: number | null;
            /** @description Whether the commit put the event into the outbox. */
            in_outbox?: boolean;
            /**
             * Format: uint8
             * @description The hash of the order's key, scaled to 0 to 99. The partitions divide that range evenly.
             */
            key_hash?: number | null;
            /** @description The step's event. */
            kind: components["schemas"]["SystemStepKind"];
            /**
             * Format: uint8
             * @description The version that the view needs next.
             */
            missing?: number | null;
            /**
             * Format: uint64
             * @description An earlier order with the same request key.
             */
            other_order?: number | null;
            /**
             * Format: uint64
             * @description The order whose stock write this commit replaced without having read it.
             */
            overwrote?: number | null;
            /**
             * Format: uint8
             * @description The partition, from 0.
             */
            partition?: number | null;
            /** @description The process that crashed. */
            process?: components["schemas"]["SystemProcess"] | null;
            /** @description The product that was ordered. */
            product?: string | null;
            /**
             * Format: uint8
             * @description The replica that serves the request, from 0, if there are two or if it has a mutex.
             */
            replica?: number | null;
            /**
             * Format: uint64
             * @description The number of its journal entry, which orders the steps of all orders.
             */
            seq: number;
            /**
             * Format: uint64
             * @description The id of the new row in `shipments`.
             */
            shipment?: number | null;
            /** @description The statements that led to the step. The feed leaves them out. */
            sql?: components["schemas"]["Sql"][];
            /** @description The stock row that was read or committed. */
            stock?: components["schemas"]["SystemStockRow"] | null;
            /**
             * Format: int64
             * @description The fencing token of the request's lease.
             */
            token?: number | null;
            /**
             * Format: uint8
             * @description The event's version: 1 for placed, 2 for paid, and 3 for shipped.
             */
            version?: number | null;
            /** @description The write to `order_view`. */
            view?: components["schemas"]["SystemViewChange"] | null;
            /**
             * Format: uint32
             * @description The wait before a retry, or the length of a pause, in milliseconds.
             */
            wait_ms?: number | null;
            /** @description Whether the delivered event had been held. */
            was_held?: boolean;
            /**
             * Format: uint8
             * @description The writer, from 0.
             */
            writer?: number | null;
        };
        /** @description The event of one step. */
        SystemStepKind: "requested" | "waited" | "read" | "conflict" | "retry" | "committed" | "sold-out" | "failed" | "response-lost" | "replayed" | "published" | "publish-failed" | "crashed" | "delayed" | "duplicated" | "held" | "delivered" | "stalled" | "applied" | "duplicate-dropped" | "late-ignored" | "repeat-ignored" | "rejected" | "dead-lettered" | "locked" | "paused" | "resumed" | "queued" | "declined" | "compensated" | "partition-added" | "buffered" | "replay-began" | "view-awaited" | "view-missed" | "view-found" | "view-timed-out" | "resent" | "carrier-refused";
        /** @description Concurrency control on the stock row. */
        SystemStock: "none" | "optimistic" | "row-lock" | "atomic-update" | "distributed-lock" | "mutex" | "unfenced-lock" | "single-writer";
        /** @description A stock row as a statement returned it. */
        SystemStockRow: {
            /**
             * Format: int64
             * @description The units left.
             */
            amount: number;
            /**
             * Format: int64
             * @description The row's version.
             */
            version: number;
        };
        /** @description The reason why a shop places fewer background orders than its traffic asks for. */
        SystemThrottle: {
            /** @constant */
            cause: "busy";
            /**
             * Format: uint64
             * @description The shop's share of the background orders, in orders a minute.
             */
            orders_per_min: number;
        } | {
            /** @constant */
            cause: "unwatched";
        } | {
            /** @constant */
            cause: "comparing";
        };
        /** @description The steps of one order so far. */
        SystemTrace: {
            /**
             * Format: uint64
             * @description The order.
             */
            order_id: number;
            /** @description The order's steps, oldest first. */
            steps: components["schemas"]["SystemStep"][];
        };
        /** @description The load on the shop, and the values that tune it. */
        SystemTraffic: {
            /**
             * Format: uint64
             * @description The most attempts of an order under optimistic locking.
             */
            attempts: number;
            /**
             * @description Whether the rate is the default, which a busy server may lower. Setting `orders_per_s` ends that.
             * @default false
             */
            automatic?: boolean;
            /** @description The wait between two attempts of optimistic locking. */
            backoff: components["schemas"]["SystemBackoff"];
            /**
             * Format: uint64
             * @description The base of that wait, in milliseconds.
             */
            backoff_ms: number;
            /**
             * Format: uint64
             * @description A background customer with no response after this many milliseconds sends again, three times in all. With
             *     null, customers wait for ever.
             */
            client_timeout_ms?: number | null;
            /**
             * Format: uint64
             * @description The number of consumers. Those beyond the number of partitions get none.
             */
            consumers: number;
            /**
             * Format: uint64
             * @description How late an injected copy of an event comes, in seconds.
             */
            duplicate_delay_s: number;
            /**
             * Format: uint64
             * @description How often a consumer tries an event that the carrier refuses, before it makes it a dead letter.
             */
            handler_attempts: number;
            /**
             * Format: uint64
             * @description A consumer's simulated work for each event, in milliseconds.
             */
            handler_ms: number;
            /**
             * Format: uint64
             * @description The wait between two of those tries, in milliseconds. The event's partition waits too.
             */
            handler_retry_ms: number;
            /**
             * Format: uint64
             * @description The percentage of background orders that want one product. Up to 6, all 16 products are equally likely.
             */
            hot_share: number;
            /**
             * Format: uint64
             * @description How long the inbox keeps an id, in seconds. With null, it keeps it as long as the order.
             */
            inbox_keeps_s?: number | null;
            /**
             * Format: uint64
             * @description Background orders a second. Each order makes three events.
             */
            orders_per_s: number;
            /**
             * Format: uint64
             * @description A simulated wait between reading the stock and writing it, in milliseconds.
             */
            payment_check_ms: number;
            /**
             * @description Whether random faults strike the background orders: contention, duplicates, reorderings, lost responses,
             *     and short outages of the broker.
             * @default false
             */
            random_faults?: boolean;
            /**
             * Format: uint64
             * @description The most rows that the relay takes at once. With null, its speed limit decides.
             */
            relay_batch?: number | null;
            /**
             * Format: uint64
             * @description The relay's speed limit in events a second: 0 for none, null for three times the event rate.
             */
            relay_limit_per_s?: number | null;
            /**
             * Format: uint64
             * @description The time between two polls of the relay, which takes one batch each time. With null, each commit wakes it.
             */
            relay_poll_ms?: number | null;
            /**
             * Format: uint64
             * @description The simulated replicas of the order service. They share everything but their mutexes.
             */
            replicas: number;
        };
        /** @description New values for some of the settings. */
        SystemTrafficPatch: {
            /**
             * Format: uint64
             * @description The most attempts of an order under optimistic locking.
             */
            attempts?: number | null;
            /** @description True returns to the default rate, which a busy server may lower. Another `orders_per_s` overrides it. */
            automatic?: boolean | null;
            /** @description The wait between two attempts of optimistic locking. */
            backoff?: components["schemas"]["SystemBackoff"] | null;
            /**
             * Format: uint64
             * @description The base of that wait, in milliseconds.
             */
            backoff_ms?: number | null;
            /**
             * Format: uint64
             * @description A background customer with no response after this many milliseconds sends again, three times in all. With
             *     null, customers wait for ever.
             */
            client_timeout_ms?: number | null;
            /**
             * Format: uint64
             * @description The number of consumers. Those beyond the number of partitions get none.
             */
            consumers?: number | null;
            /**
             * Format: uint64
             * @description How late an injected copy of an event comes, in seconds.
             */
            duplicate_delay_s?: number | null;
            /**
             * Format: uint64
             * @description How often a consumer tries an event that the carrier refuses, before it makes it a dead letter.
             */
            handler_attempts?: number | null;
            /**
             * Format: uint64
             * @description A consumer's simulated work for each event, in milliseconds.
             */
            handler_ms?: number | null;
            /**
             * Format: uint64
             * @description The wait between two of those tries, in milliseconds. The event's partition waits too.
             */
            handler_retry_ms?: number | null;
            /**
             * Format: uint64
             * @description The percentage of background orders that want one product. Up to 6, all 16 products are equally likely.
             */
            hot_share?: number | null;
            /**
             * Format: uint64
             * @description How long the inbox keeps an id, in seconds. With null, it keeps it as long as the order.
             */
            inbox_keeps_s?: number | null;
            /**
             * Format: uint64
             * @description Background orders a second. Each order makes three events.
             */
            orders_per_s?: number | null;
            /**
             * Format: uint64
             * @description A simulated wait between reading the stock and writing it, in milliseconds.
             */
            payment_check_ms?: number | null;
            /** @description Whether random faults strike the background orders. They need `orders_per_s` above 0. */
            random_faults?: boolean | null;
            /**
             * Format: uint64
             * @description The most rows that the relay takes at once. With null, its speed limit decides.
             */
            relay_batch?: number | null;
            /**
             * Format: uint64
             * @description The relay's speed limit in events a second: 0 for none, null for three times the event rate.
             */
            relay_limit_per_s?: number | null;
            /**
             * Format: uint64
             * @description The time between two polls of the relay, which takes one batch each time. With null, each commit wakes it.
             */
            relay_poll_ms?: number | null;
            /**
             * Format: uint64
             * @description The simulated replicas of the order service. They share everything but their mutexes.
             */
            replicas?: number | null;
        };
        /** @description A write to an order's row in `order_view`. */
        SystemViewChange: {
            /**
             * Format: uint8
             * @description The row's version before; 0 if there was no row.
             */
            from: number;
            /**
             * Format: uint8
             * @description The view's version after.
             */
            to: number;
        };
        /** @description Marks a row that is part of an anomaly. */
        SystemWrongRow: {
            /**
             * Format: uint
             * @description The row's position among the rows, from 0.
             */
            index: number;
            /** @description The anomaly. */
            kind: components["schemas"]["SystemAnomalyKind"];
        };
        /** @description A value in a row or a statement. */
        Value: number | string | null;
    };
    responses: never;
    parameters: never;
    requestBodies: never;
    headers: never;
    pathItems: never;
}
export type $defs = Record<string, never>;
export type operations = Record<string, never>;
