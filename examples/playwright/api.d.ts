// Generated from Interleave's OpenAPI document by `npm run types`. Do not edit.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export interface components {
    schemas: {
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
             * @description Milliseconds since the system was created.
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
            /** @description The system's id. */
            id: string;
            /** @description True when nothing is in flight, queued or unaudited. */
            idle: boolean;
            /** @description Order latency over the last five seconds. */
            latency: components["schemas"]["SystemLatency"];
            /** @description The switches. */
            protections: components["schemas"]["SystemProtections"];
            /** @description The flash sale, if one is on. */
            sale?: components["schemas"]["SystemSale"] | null;
            /** @description Whether it is running, degraded or stopped. */
            state: components["schemas"]["SystemState"];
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
            /** @description The trigger's kind. */
            kind: string;
            /** @description True while its outage or its sale lasts, or its events are held. More orders can then join, and `settled` can turn false again. */
            ongoing: boolean;
            /** @description The ids of its orders, oldest first: at most 2,000. Refused orders have no row and are not listed. */
            orders: number[];
            /** @description The switches when it struck. */
            protections: components["schemas"]["SystemProtections"];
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
            /** @description True if it struck more orders than are followed. */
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
        /** @description The handling of a cancelled order's unit. */
        SystemCompensation: "none" | "saga";
        /** @description Totals since the start or the last reset. `orders` is counted in the table, the others in the journal. */
        SystemCounters: {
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
             * @description Repeated requests that got the stored response.
             */
            requests_replayed: number;
            /**
             * Format: uint64
             * @description Attempts after the first.
             */
            retries: number;
            /**
             * Format: uint64
             * @description Late events that the version check kept out of the view. A second delivery of an event is not counted.
             */
            stale_events_ignored: number;
            /**
             * Format: uint64
             * @description Writes that a fence rejected. They also count as conflicts.
             */
            writes_fenced: number;
        };
        /** @description Deduplication of events. */
        SystemDedup: "none" | "inbox";
        /** @description The parts of a system that are down at the moment. */
        SystemDown: {
            /** @description Processes that have crashed and not yet restarted. */
            crashed: components["schemas"]["SystemProcess"][];
            /** @description Links that a trigger has cut. */
            cut: components["schemas"]["SystemLink"][];
            /** @description Consumers that stall, from 0. Consumer N owns partition N, except around a rebalance. */
            stalled: number[];
            /** @description Engines that do not answer although no trigger cut them: `database`, `broker` or `locks`, with the error. */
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
        /** @description The engines that a system runs on, named as in a spec. */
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
        /** @description All held events of a shop. */
        SystemHeld: {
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
             * @description 1 for placed, 2 for paid, and 3 for shipped.
             */
            version: number;
        };
        /** @description The time that recent orders took from request to response; 0 without any. */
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
        /** @description Deduplication of requests. */
        SystemRequests: "none" | "idempotency-key";
        /** @description The assignment of events to consumers. */
        SystemRouting: "shared-queue" | "partition-by-key";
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
        /** @description The body that creates a system. Everything is optional. */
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
        /** @description The state of a system. */
        SystemState: "running" | "degraded" | "stopped";
        /** @description Everything about a system at one moment. */
        SystemStatus: {
            /** @description The audit's totals. */
            anomalies: components["schemas"]["SystemAnomalies"];
            /**
             * Format: uint64
             * @description Milliseconds since the system was created.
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
            /** @description The system's id. */
            id: string;
            /** @description True when nothing is in flight, queued or unaudited. */
            idle: boolean;
            /** @description Order latency over the last five seconds. */
            latency: components["schemas"]["SystemLatency"];
            /** @description The switches. */
            protections: components["schemas"]["SystemProtections"];
            /** @description The flash sale, if one is on. */
            sale?: components["schemas"]["SystemSale"] | null;
            /** @description Whether it is running, degraded or stopped. */
            state: components["schemas"]["SystemState"];
            /** @description The load. */
            traffic: components["schemas"]["SystemTraffic"];
            /** @description The engines' names and versions. */
            versions: components["schemas"]["SystemEngineNames"];
        };
        /** @description Concurrency control on the stock row. */
        SystemStock: "none" | "optimistic" | "row-lock" | "atomic-update" | "distributed-lock" | "mutex" | "unfenced-lock" | "single-writer";
        /** @description The load on the shop. */
        SystemTraffic: {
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
             * Format: uint64
             * @description The relay's speed limit in events a second: 0 for none, null for three times the event rate.
             */
            relay_limit_per_s?: number | null;
            /**
             * Format: uint64
             * @description The simulated replicas of the order service. They share everything but their mutexes.
             */
            replicas: number;
        };
        /** @description New values for some of the load's settings. */
        SystemTrafficPatch: {
            /**
             * Format: uint64
             * @description Background orders a second.
             */
            orders_per_s?: number | null;
            /**
             * Format: uint64
             * @description A simulated wait between reading the stock and writing it, in milliseconds.
             */
            payment_check_ms?: number | null;
            /**
             * Format: uint64
             * @description The relay's speed limit in events a second: 0 for none, null for three times the event rate.
             */
            relay_limit_per_s?: number | null;
            /**
             * Format: uint64
             * @description The simulated replicas of the order service.
             */
            replicas?: number | null;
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
