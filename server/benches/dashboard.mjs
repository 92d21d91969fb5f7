// Measures the dashboard's server-side targets against a running server that is not shared.
//
//   node server/benches/dashboard.mjs URL [press] [card] [throughput] [overload] [watchers] [feed] [tracing] [soak] [nats] [questions] [settings] [repair] [crowd] [cost] [faults] [flow] [options]
//
//   --store sqlite --broker embedded   the engines of the systems and of the lab run
//   --seconds 10 --rounds 3            length and number of measurements; the median counts
//   --presses 60                       triggers for the latency percentile
//   --clients 8                        closed-loop order clients; the lab run has at most 8 customers
//   --shops 60                         open dashboards of `crowd`
//   --faults on                        random faults in the shops of `crowd`
//   --minutes 30 --pid PID             length of the soak, and the server process that it, `cost` and `faults` measure
//
// Without a name it runs all but the soak, `nats`, which compares --broker with NATS, `settings`, which times a change
// until its cost shows, and `questions`, which runs --comparisons 10 of each of --questions locks,storm,..., and with
// --busy on as many beside two busy loops.
// `repair` also needs its name. It first places --history 50000 orders, and then times the checks and repairs.
// So do `crowd`, which times a press among many dashboards, and `cost`, which reads the processor time on Linux.
// `faults` needs its name too, and compares the processor time of a dashboard with and without random faults.
// `flow` also needs its name and --pid, and measures the processor time and the bytes that the flow adds.
// It prints one line for each target and exits with 1 if one is missed.
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';

const DEFAULTS = { store: 'sqlite', broker: 'embedded', seconds: '10', rounds: '3', presses: '60', clients: '8', minutes: '30', pid: '', comparisons: '10', questions: 'locks,backoff,polling,consumers,retries,retention,timeout,storm', busy: 'on', history: '50000', shops: '60', faults: 'off' };
const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: Object.fromEntries(Object.entries(DEFAULTS).map(([name, value]) => [name, { type: 'string', default: value }])),
});
const [url, ...chosen] = positionals;
const engine = { store: options.store, broker: options.broker };
const dashboardTraffic = options.faults === 'on' ? { random_faults: true } : {};
// The server closes a connection that is idle for 30 s, which is the length of some measurements.
const agent = new Agent({ keepAlive: true, timeout: 10_000 });

const WATCHERS = 200;
const WITH_TRACES = '?traces=1';
const WITH_FLOW = '?traces=1&flow=1';
/** Numbers of closed-loop clients. The last one overflows the queue of 192 orders. */
const CROWDS = [8, 64, 300];
/** The longest wait for a trigger's effect or for an idle system. */
const PATIENCE_MS = 120_000;
/** The time in which a server adapts its traffic to a crowd. */
const SETTLE_MS = 10_000;
const PAGE_LOADS = 5;
/** The unit of the times in /proc. */
const TICK_MS = 10;
/** No simulated wait and no speed limit. */
const UNLIMITED = { orders_per_s: 0, payment_check_ms: 0, relay_limit_per_s: 0 };
/** Triggers, each with the counter that shows its protection at work. */
const PRESSES = [['burst', 'conflicts'], ['lose-response', 'requests_replayed'], ['duplicate', 'duplicates_dropped'], ['reorder', 'stale_events_ignored']];
const SOAK_TRIGGERS = [
  ...PRESSES.map(([kind]) => ({ kind })),
  ...['service', 'relay', 'consumer'].map((target) => ({ kind: 'crash', target })),
  { kind: 'cut', target: 'broker' },
  { kind: 'restore', target: 'broker' },
  ...['slow-consumer', 'poison', 'redrive'].map((kind) => ({ kind })),
];

const sum = (numbers) => numbers.reduce((all, one) => all + one, 0);
const percentile = (numbers, share) => numbers.toSorted((a, b) => a - b)[Math.ceil(numbers.length * share) - 1];
const median = (numbers) => percentile(numbers, 0.5);
const spread = (times) => `p50 ${median(times).toFixed(0)} ms, p95 ${percentile(times, 0.95).toFixed(0)} ms`;
const whole = (numbers) => numbers.map((number) => number.toFixed(0)).join(', ');

function fail(message) {
  console.error(message);
  process.exit(2);
}

function positive(name) {
  const number = Number(options[name]);
  return number > 0 ? number : fail(`--${name} is "${options[name]}"; it must be a number above 0.`);
}

function report(isMet, text) {
  console.log(`${isMet ? 'met   ' : 'MISSED'} ${text}`);
  if (!isMet) process.exitCode = 1;
}

/** Calls the API and returns the body. A status of 400 or more throws, unless it is in `tolerated`. */
async function call(method, path, body, { tolerated = [], headers = {} } = {}) {
  const sent = request(new URL(`/api/v1${path}`, url), { method, agent, headers: { 'content-type': 'application/json', ...headers } });
  const [response] = await once(sent.end(body && JSON.stringify(body)), 'response');
  let text = '';
  for await (const chunk of response) text += chunk;
  if (response.statusCode >= 400 && !tolerated.includes(response.statusCode)) throw new Error(`${method} ${path}: ${text}`);
  return text && JSON.parse(text);
}

/** Runs `use` on a new, fully protected system, and stops the system afterwards. */
async function withSystem(traffic, use, broker = engine.broker) {
  const system = `/systems/${(await call('POST', '/systems', { traffic, engine: { ...engine, broker } })).id}`;
  try {
    return await use(system);
  } finally {
    await call('DELETE', system);
  }
}

async function idle(system) {
  for (const deadline = Date.now() + PATIENCE_MS; Date.now() < deadline; await sleep(20)) {
    const status = await call('GET', system);
    if (status.idle) return status;
  }
  throw new Error('The system did not become idle.');
}

/** Opens a feed. To take little processor time, this client only counts bytes, answers pings, and parses frames for `onFrame`. */
async function watch(system, query = '') {
  const headers = { connection: 'upgrade', upgrade: 'websocket', 'sec-websocket-version': 13, 'sec-websocket-key': randomBytes(16).toString('base64') };
  const sent = request(new URL(`/api/v1${system}/feed${query}`, url), { headers, agent: false }).end();
  sent.on('response', (response) => sent.destroy(new Error(`The feed was refused with ${response.statusCode}.`)));
  const [, socket, head] = await once(sent, 'upgrade');
  const watcher = { bytes: 0, onFrame: undefined, isOpen: true, close: () => socket.destroy() };
  let rest = Buffer.alloc(0);
  const take = (bytes) => {
    watcher.bytes += bytes.length;
    rest = rest.length ? Buffer.concat([rest, bytes]) : bytes;
    while (rest.length >= 2) {
      const short = rest[1] & 127;
      const start = { 127: 10, 126: 4 }[short] ?? 2;
      if (rest.length < start) return;
      const end = start + (short === 127 ? Number(rest.readBigUInt64BE(2)) : short === 126 ? rest.readUInt16BE(2) : short);
      if (rest.length < end) return;
      const opcode = rest[0] & 15;
      if (opcode === 9) socket.write(Buffer.from([0x8a, 0x80, 0, 0, 0, 0]));
      if (opcode === 1) watcher.onFrame?.(JSON.parse(rest.subarray(start, end)));
      rest = rest.subarray(end);
    }
  };
  take(head);
  socket.on('data', take).on('error', watcher.close).on('close', () => (watcher.isOpen = false));
  return watcher;
}

/** From sending a trigger to its marker on the feed, and to the frame that shows the protection's counter rising. */
async function timePress(system, watcher, number) {
  const [kind, counter] = PRESSES[number % PRESSES.length];
  // A random wait, so that presses fall anywhere between two samples.
  await sleep(800 + Math.random() * 200);
  const before = (await call('GET', system)).counters[counter];
  const start = performance.now();
  let [markerMs, effectMs, action] = [];
  watcher.onFrame = (frame) => {
    if (frame.kind === 'trigger' && frame.name === kind) markerMs ??= performance.now() - start;
    if (frame.kind === 'trigger' && frame.name === kind) action = frame.id;
    // Random faults raise the shop's counters too, so then only the press's own result counts.
    const hasRisen = dashboardTraffic.random_faults
      ? frame.results?.some((result) => result.action === action && result.counters[counter] > 0)
      : (frame.kind === 'prevented' && frame.name === counter) || frame.counters?.[counter] > before;
    if (hasRisen) effectMs ??= performance.now() - start;
  };
  await call('POST', `${system}/actions`, { kind });
  while (markerMs === undefined || effectMs === undefined) {
    if (performance.now() - start > PATIENCE_MS) throw new Error(`${kind} did not raise ${counter}.`);
    await sleep(5);
  }
  return { markerMs, effectMs };
}

/** Times --presses triggers on a new default system. */
function timePresses() {
  return withSystem(dashboardTraffic, async (system) => {
    const [watcher, times] = [await watch(system), []];
    while (times.length < positive('presses')) times.push(await timePress(system, watcher, times.length));
    watcher.close();
    return { markers: times.map((time) => time.markerMs), effects: times.map((time) => time.effectMs) };
  });
}

async function press() {
  const { markers, effects } = await timePresses();
  report(percentile(markers, 0.95) <= 250, `press to its marker on the feed: ${spread(markers)} (target: p95 at most 250 ms)`);
  console.log(`       press to the protection's counter or notice: ${spread(effects)}`);
}

/** Runs `use` on this many default systems, each with the feed of an open dashboard. */
function withDashboards(count, use, systems = []) {
  if (systems.length >= count) return use(systems);
  return withSystem(dashboardTraffic, async (system) => {
    const watcher = await watch(system, WITH_FLOW);
    return withDashboards(count, use, [...systems, system]).finally(watcher.close);
  });
}

/** The server's part of loading a dashboard: the document, the files that it names, a new system and its feed. */
async function timePageLoad() {
  const start = performance.now();
  const html = await (await fetch(new URL('/dashboard', url))).text();
  const download = async (path) => {
    const [response] = await once(request(new URL(path, url), { agent, headers: { 'accept-encoding': 'gzip' } }).end(), 'response');
    await once(response.resume(), 'end');
  };
  await Promise.all([...new Set(html.match(/\/pkg\/[\w.-]+/g))].map(download));
  return withDashboards(1, async () => performance.now() - start);
}

/** A press and a page load on the last of --shops open dashboards. */
async function crowd() {
  const alone = (await timePresses()).effects;
  console.log(`       a press alone: ${spread(alone)}`);
  await withDashboards(positive('shops') - 1, async (systems) => {
    await sleep(SETTLE_MS);
    const [{ effects }, loads] = [await timePresses(), []];
    const ratio = median(effects) / median(alone);
    report(ratio <= 1.5, `a press among ${options.shops} dashboards: ${spread(effects)}, ${ratio.toFixed(1)} times as long (target: at most 1.5)`);
    const { throttle, traffic } = await call('GET', systems[0]);
    console.log(`       each shop places ${throttle?.orders_per_min ?? traffic.orders_per_s * 60} background orders a minute`);
    while (loads.length < PAGE_LOADS) loads.push(await timePageLoad());
    report(Math.max(...loads) <= 2000, `page loads, without the browser's work: ${whole(loads)} ms (target: at most 2,000)`);
  });
}

/** The user and system time of the server's process. */
function processorMs() {
  const afterName = readFileSync(`/proc/${positive('pid')}/stat`, 'utf8').split(') ').at(-1);
  return sum(afterName.split(' ').slice(11, 13).map(Number)) * TICK_MS;
}

/** The processor time of an order on one default dashboard, and the events a second at full load. Compare two builds by them. */
async function cost() {
  const [costs, rates] = [[], []];
  for (let round = 0; round < positive('rounds'); round++) {
    rates.push(await eventsPerSecond(0));
    await withDashboards(1, async ([system]) => {
      const read = async () => ({ orders: (await call('GET', system)).counters.orders, ms: processorMs() });
      const first = await sleep(1000).then(read);
      const last = await sleep(positive('seconds') * 1000).then(read);
      costs.push((last.ms - first.ms) / (last.orders - first.orders));
    });
  }
  console.log(`       an order at the default rate: ${median(costs).toFixed(2)} ms of processor time; full load: ${median(rates).toFixed(0)} events/s`);
}

/** Compares the processor time of two shops, each with one feed. Half a minute has one random cut of the broker. */
async function compareProcessorTime(subject, ratioMax, baseline, changed) {
  const measure = ({ query, ...traffic }) => withSystem(traffic, async (system) => {
    const [watcher, before] = [await watch(system, query), processorMs()];
    await sleep(30_000);
    watcher.close();
    return processorMs() - before;
  });
  const [without, added] = [[], []];
  for (let round = 0; round < positive('rounds'); round++) {
    without.push(await measure(baseline));
    added.push(await measure(changed));
  }
  const ratio = median(added) / median(without);
  report(ratio <= ratioMax, `processor time in 30 s: ${whole(added)} ms with ${subject}, ${whole(without)} ms without; ${ratio.toFixed(2)} times as much (target: at most ${ratioMax})`);
}

function faults() {
  return compareProcessorTime('random faults', 1.33, { query: WITH_FLOW }, { query: WITH_FLOW, random_faults: true });
}

/** The processor time and the bytes that the flow adds under random faults. */
async function flow() {
  await compareProcessorTime('the flow', 1.1, { query: WITH_TRACES, random_faults: true }, { query: WITH_FLOW, random_faults: true });
  for (const rate of [20, 200, 2000]) {
    await withSystem({ orders_per_s: rate, random_faults: true }, async (system) => {
      const [plain, flowing, start] = [await watch(system, WITH_TRACES), await watch(system, WITH_FLOW), performance.now()];
      await sleep(30_000);
      const [baseline, added] = [plain.bytes, flowing.bytes - plain.bytes].map((bytes) => bytes / (performance.now() - start));
      for (const watcher of [plain, flowing]) watcher.close();
      report(added <= 30, `the flow at ${rate} orders/s adds ${added.toFixed(1)} kB/s to ${baseline.toFixed(1)} (target: at most 30)`);
    });
  }
}

/**
 * From sending a trigger to its result on the feed, which makes the page show the card; and from its orders settling to
 * the filled card. The second is an upper bound: it starts at the last poll that found an order without its shipment.
 */
async function card() {
  await withSystem({}, async (system) => {
    const watcher = await watch(system);
    const [shown, filled] = [[], []];
    const isShipped = async (order) => (await call('GET', `${system}/tables/shipments?order_id=${order}`)).rows.length > 0;
    for (let number = 0; number < positive('presses'); number++) {
      const [kind] = PRESSES[number % PRESSES.length];
      await sleep(300 + Math.random() * 200);
      const seen = new Map();
      watcher.onFrame = (frame) => {
        for (const { action, settled } of frame.results ?? []) {
          const times = seen.get(action) ?? { shownAt: performance.now() };
          seen.set(action, settled ? { settledAt: performance.now(), ...times } : times);
        }
      };
      const start = performance.now();
      const { action } = await call('POST', `${system}/actions`, { kind });
      let unfinishedAt = start;
      for (; seen.get(action)?.settledAt === undefined; await sleep(5)) {
        const askedAt = performance.now();
        if (askedAt - start > PATIENCE_MS) throw new Error(`The result of ${kind} did not settle.`);
        const { orders } = await call('GET', `${system}/actions/${action}`);
        if (orders.length === 0 || !(await Promise.all(orders.map(isShipped))).every(Boolean)) unfinishedAt = askedAt;
      }
      shown.push(seen.get(action).shownAt - start);
      filled.push(seen.get(action).settledAt - unfinishedAt);
    }
    watcher.close();
    for (const [name, times] of [['press to its card on the feed', shown], ['last shipment to the filled card', filled]]) {
      report(percentile(times, 0.95) <= 250, `${name}: ${spread(times)} (target: p95 at most 250 ms)`);
    }
  });
}

/** Events handled a second under closed-loop clients, from the first order until the backlog has drained. */
function eventsPerSecond(watcherCount, query = '', broker = engine.broker) {
  return withSystem(UNLIMITED, async (system) => {
    const watchers = await Promise.all(Array.from({ length: watcherCount }, () => watch(system, query)));
    const start = performance.now();
    const until = start + positive('seconds') * 1000;
    const client = async (_, number) => {
      for (let order = 0; performance.now() < until; order++) {
        await call('POST', `${system}/orders`, {}, { tolerated: [409, 429], headers: { 'idempotency-key': `${number}-${order}` } });
      }
    };
    await Promise.all(Array.from({ length: positive('clients') }, client));
    const { counters, anomalies } = await idle(system);
    const seconds = (performance.now() - start) / 1000;
    if (sum(Object.values(anomalies)) > 0) throw new Error(`A protected system has anomalies: ${JSON.stringify(anomalies)}`);
    if (!watchers.every((watcher) => watcher.isOpen)) throw new Error('A watcher was disconnected.');
    watchers.forEach((watcher) => watcher.close());
    return counters.handled / seconds;
  }, broker);
}

/** The same for a live run of the lab's shop with three events an order, from its first to its last journal entry. */
async function labEventsPerSecond() {
  const customers = Math.min(positive('clients'), 8);
  const workload = { customers, orders: 100, changes: 2, services: 4, consumers: 4, partitions: 4, relay_batch: 100 };
  const spec = { lab: 'whole', scenario: 'shop', strategy: 'every-stage', schedule: { kind: 'live' }, pace: 'instant', engine, workload };
  let run = await call('POST', '/runs', spec);
  while (['queued', 'running'].includes(run.state)) run = await call('GET', `/runs/${run.id}?wait=60`);
  if (run.state !== 'finished') throw new Error(`The lab run is ${run.state}.`);
  const last = await call('GET', `/runs/${run.id}/journal?after=${run.entries - 1}`);
  await call('DELETE', `/runs/${run.id}`);
  const { deliveries, redeliveries } = run.verdict.price;
  return (deliveries - redeliveries) / (last.wall_us / 1e6);
}

/** Measures two rates in turn, round by round, and returns the ratio of their medians. */
async function compare(measure, baseline) {
  const [rates, baselines] = [[], []];
  for (let round = 0; round < positive('rounds'); round++) {
    baselines.push(await baseline());
    rates.push(await measure());
  }
  const ratio = median(rates) / median(baselines);
  return { ratio, text: `${ratio.toFixed(2)} (${whole(rates)} against ${whole(baselines)} events/s)` };
}

async function throughput() {
  const { ratio, text } = await compare(() => eventsPerSecond(0), labEventsPerSecond);
  report(ratio >= 0.8, `throughput relative to a live every-stage run: ${text} (target: at least 0.8)`);
}

/** A server with too many connections closes idle ones. A request that meets that counts as refused. */
function closedConnection(error) {
  if (!['ECONNRESET', 'EPIPE'].includes(error.code)) throw error;
  return {};
}

/** Successful orders a second under this many closed-loop clients, which retry a refusal at once. */
function ordersPerSecond(clients) {
  return withSystem({ orders_per_s: 0 }, async (system) => {
    const until = performance.now() + positive('seconds') * 1000;
    let placed = 0;
    const client = async (_, number) => {
      for (let order = 0; performance.now() < until; order++) {
        const headers = { 'idempotency-key': `${number}-${order}` };
        const body = await call('POST', `${system}/orders`, {}, { tolerated: [409, 429], headers }).catch(closedConnection);
        if (body.product && performance.now() < until) placed++;
      }
    };
    await Promise.all(Array.from({ length: clients }, client));
    // The server may be closing some of the idle connections.
    agent.destroy();
    return placed / positive('seconds');
  });
}

async function overload() {
  const rates = CROWDS.map(() => []);
  for (let round = 0; round < positive('rounds'); round++) {
    for (const [index, clients] of CROWDS.entries()) rates[index].push(await ordersPerSecond(clients));
  }
  const medians = rates.map(median);
  const ratio = medians.at(-1) / Math.max(...medians);
  const text = `${ratio.toFixed(2)} (${whole(medians)} orders/s with ${CROWDS.join(', ')} clients)`;
  report(ratio >= 0.7, `successful orders under overload, relative to the peak: ${text} (target: at least 0.7)`);
}

/** Events handled a second at 200 background orders a second. */
function pacedEventsPerSecond(watcherCount) {
  return withSystem({ orders_per_s: 200, relay_limit_per_s: 0 }, async (system) => {
    const watchers = await Promise.all(Array.from({ length: watcherCount }, () => watch(system)));
    await sleep(1000);
    const first = await call('GET', system);
    await sleep(positive('seconds') * 1000);
    const last = await call('GET', system);
    if (!watchers.every((watcher) => watcher.isOpen)) throw new Error('A watcher was disconnected.');
    watchers.forEach((watcher) => watcher.close());
    return ((last.counters.handled - first.counters.handled) * 1000) / (last.at_ms - first.at_ms);
  });
}

async function watchers() {
  const paced = await compare(() => pacedEventsPerSecond(WATCHERS), () => pacedEventsPerSecond(0));
  report(paced.ratio >= 0.95, `throughput with ${WATCHERS} watchers at 200 orders/s: ${paced.text} (target: at least 0.95)`);
  const saturated = await compare(() => eventsPerSecond(WATCHERS), () => eventsPerSecond(0));
  console.log(`       the same under closed-loop clients: ${saturated.text}`);
}

/** Only a watcher of traces has background orders traced. */
async function tracing() {
  const { ratio, text } = await compare(() => eventsPerSecond(1, WITH_TRACES), () => eventsPerSecond(1));
  report(ratio >= 0.95, `throughput with a watcher of traces, relative to a plain one: ${text} (target: at least 0.95)`);
}

/** Bytes a second to one watcher of traces after the snapshot, with one burst. Without protections, anomalies add notices. */
async function feed() {
  const OFF = { stock: 'none', requests: 'none', publishing: 'after-commit', routing: 'shared-queue', dedup: 'none', ordering: 'last-write-wins' };
  for (const [rate, protections] of [[200, undefined], [2000, undefined], [2000, OFF]]) {
    await withSystem({ orders_per_s: rate }, async (system) => {
      await call('PATCH', system, { protections });
      const watcher = await watch(system, WITH_TRACES);
      await sleep(1000);
      const [bytes, start] = [watcher.bytes, performance.now()];
      await call('POST', `${system}/actions`, { kind: 'burst' });
      await sleep(positive('seconds') * 1000);
      const kilobytes = (watcher.bytes - bytes) / (performance.now() - start);
      watcher.close();
      const text = `feed at ${rate} orders/s, protections ${protections ? 'off' : 'on'}: ${kilobytes.toFixed(1)} kB/s (target: at most 30)`;
      report(kilobytes <= 30, text);
    });
  }
}

/** 100 orders a second and a trigger every five seconds. Compares memory at the end with memory after a third of the time. */
async function soak() {
  const pid = String(positive('pid'));
  const residentMb = () => Number(execFileSync('ps', ['-o', 'rss=', '-p', pid], { encoding: 'utf8' })) / 1024;
  await withSystem({ orders_per_s: 100 }, async (system) => {
    const watcher = await watch(system);
    const [start, memory] = [performance.now(), []];
    const triggers = Math.ceil(positive('minutes') * 12);
    for (let number = 0; number < triggers; number++) {
      await call('POST', `${system}/actions`, SOAK_TRIGGERS[number % SOAK_TRIGGERS.length]);
      await sleep(Math.max(0, start + (number + 1) * 5000 - performance.now()));
      memory.push(residentMb());
      if (memory.length % 12 === 0) console.log(`       minute ${memory.length / 12}: ${memory.at(-1).toFixed(1)} MB`);
    }
    await call('PATCH', system, { traffic: { orders_per_s: 0, relay_limit_per_s: 0 } });
    if ((await call('GET', system)).down.cut.includes('broker')) await call('POST', `${system}/actions`, { kind: 'restore', target: 'broker' });
    const { counters, anomalies } = await idle(system);
    // The median of the minute before each point: one reading depends on the trigger that came just before it.
    const [early, late] = [Math.ceil(triggers / 3), triggers].map((end) => median(memory.slice(Math.max(0, end - 12), end)));
    report(late <= 1.1 * early, `server memory: ${early.toFixed(1)} MB after a third, ${late.toFixed(1)} MB at the end (target: at most 1.1 times)`);
    report(sum(Object.values(anomalies)) === 0, `anomalies after ${counters.orders} orders and ${triggers} triggers: ${JSON.stringify(anomalies)}`);
    report(watcher.isOpen, 'the feed stayed open');
    watcher.close();
  });
}

async function nats() {
  const { ratio, text } = await compare(() => eventsPerSecond(0), () => eventsPerSecond(0, '', 'nats'));
  report(ratio >= 0.8, `throughput against NATS: ${text} (target: at least 0.8)`);
}

/** Runs one comparison to its end, and prints its rows. The conclusion is its claims without their numbers. */
async function ask(system, question) {
  const began = performance.now();
  let comparison = await call('POST', `${system}/comparisons`, { question });
  while (!comparison.finished) {
    await sleep(250);
    comparison = await call('GET', `${system}/comparisons/${comparison.id}`);
  }
  if (comparison.error) throw new Error(comparison.error);
  console.log(`       ${comparison.rows.map((row) => `${row.value}: ${row.result}±${row.noise}, cost ${row.cost}, ${row.late_ms} ms late`).join('; ')}`);
  const claims = comparison.conclusion?.statements.map(({ claim }) => claim.replace(/[\d.]*\d/g, 'N'));
  return { seconds: (performance.now() - began) / 1000, conclusion: claims?.join(' ') };
}

/** Each question gives one conclusion on a quiet machine, and that one or none on a busy machine. */
async function questions() {
  for (const question of options.questions.split(',')) {
    let usual;
    for (const busyLoops of options.busy === 'on' ? [0, 2] : [0]) {
      const loops = Array.from({ length: busyLoops }, () => new Worker('for (;;);', { eval: true }));
      const runs = [];
      while (runs.length < positive('comparisons')) runs.push(await withSystem({}, (system) => ask(system, question)));
      await Promise.all(loops.map((loop) => loop.terminate()));
      usual ??= runs.find((run) => run.conclusion)?.conclusion;
      const [same, none] = [usual ?? 'none', undefined].map((conclusion) => runs.filter((run) => run.conclusion === conclusion).length);
      const longest = Math.max(...runs.map((run) => run.seconds));
      report(longest <= 30, `${question} beside ${busyLoops} busy loops: at most ${longest.toFixed(1)} s (target: 30 s)`);
      report(same + (busyLoops ? none : 0) === runs.length, `${same} of ${runs.length} conclude the same, and ${none} nothing: ${usual}`);
    }
  }
}

/** The time from a change of a setting until the feed's sample shows its cost. */
async function settings() {
  const changes = [
    [{ payment_check_ms: 80 }, (now) => now.latency.p95_us > 80_000],
    [{ relay_poll_ms: 500, relay_batch: 100 }, (now) => now.handling?.p95_us > 200_000],
    [{ handler_ms: 200 }, (now) => now.gauges.consumer_lag > 20],
    [{ inbox_keeps_s: 1 }, (now) => now.gauges.inbox_rows < 150],
  ];
  for (const [traffic, shows] of changes) {
    await withSystem({ orders_per_s: 20 }, async (system) => {
      const watcher = await watch(system);
      await sleep(4000);
      const shown = new Promise((resolve) => (watcher.onFrame = (frame) => frame.type === 'sample' && shows(frame) && resolve()));
      const [took] = await timed(() => call('PATCH', system, { traffic }).then(() => Promise.race([shown, sleep(10_000, undefined, { ref: false })])));
      watcher.close();
      report(took <= 2000, `${JSON.stringify(traffic)} shows after ${whole([took])} ms (target: at most 2000)`);
    });
  }
}

async function timed(work) {
  const began = performance.now();
  const value = await work();
  return [performance.now() - began, value];
}

/** Fills a shop's history, and then does each kind of damage that can be repaired. */
async function fillAndDamage(system) {
  let left = positive('history');
  const client = async () => {
    while (left > 0) if ((await call('POST', `${system}/orders`, {}, { tolerated: [409, 429] })).id) left--;
  };
  await Promise.all(Array.from({ length: positive('clients') }, client));
  while ((await call('GET', system)).gauges.outbox_depth > 0) await sleep(1000);
  const { protections } = await idle(system);
  await call('PATCH', system, { protections: { stock: 'none', ordering: 'last-write-wins', publishing: 'after-commit', compensation: 'none' } });
  for (const action of [{ kind: 'burst' }, { kind: 'reorder' }, { kind: 'crash', target: 'service' }, { kind: 'decline-payment' }]) {
    await call('POST', `${system}/actions`, action);
    await idle(system);
  }
  return call('PATCH', system, { protections });
}

/** The time of each check on a full history, and the responses of a client that orders during the repairs. */
async function repair() {
  await withSystem(UNLIMITED, async (system) => {
    const { anomalies, counters } = await fillAndDamage(system);
    for (const kind of Object.keys(anomalies)) {
      const times = [];
      while (times.length < positive('rounds')) times.push((await timed(() => call('GET', `${system}/checks/${kind}`)))[0]);
      report(median(times) <= 1000, `check of ${kind} after ${counters.orders} orders: ${whole(times)} ms (target: at most 1000)`);
    }
    for (const anomaly of ['lost_updates', 'stale_views', 'lost_events', 'stranded_units']) {
      const [responses, done] = [[], new AbortController()];
      const ordering = async () => {
        while (!done.signal.aborted) responses.push((await timed(() => call('POST', `${system}/orders`, {})))[0]);
      };
      const repairing = async () => {
        const { action } = await call('POST', `${system}/actions`, { kind: 'repair', anomaly });
        for (const deadline = Date.now() + PATIENCE_MS; Date.now() < deadline; await sleep(20)) {
          const result = await call('GET', `${system}/actions/${action}`);
          if (result.settled) return result.repair?.changed;
        }
        throw new Error(`The repair of ${anomaly} did not end.`);
      };
      const [[took, changed]] = await Promise.all([timed(repairing).finally(() => done.abort()), ordering()]);
      const slowest = Math.max(...responses);
      report(changed > 0 && slowest <= 1000, `repair of ${anomaly}: ${whole([took])} ms, beside ${responses.length} orders; the slowest took ${whole([slowest])} ms (target: at most 1000)`);
    }
  });
}

const BENCHMARKS = { press, card, throughput, overload, watchers, feed, tracing, soak, nats, questions, settings, repair, crowd, cost, faults, flow };
if (!URL.canParse(url ?? '') || !chosen.every((name) => Object.hasOwn(BENCHMARKS, name))) {
  fail(`Usage: node server/benches/dashboard.mjs URL [${Object.keys(BENCHMARKS).join('] [')}]`);
}
if (!['on', 'off'].includes(options.faults)) fail(`--faults is "${options.faults}"; it must be on or off.`);
console.log(`${url}: ${engine.store}, ${engine.broker} broker`);
try {
  for (const name of chosen.length ? chosen : ['press', 'card', 'throughput', 'overload', 'watchers', 'feed', 'tracing']) await BENCHMARKS[name]();
} catch (error) {
  fail(error.message);
}
agent.destroy();
