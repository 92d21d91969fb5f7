// Measures how long attempts take on a shared server: one at a time, and a whole class at once.
//
//   node server/benches/exercises.mjs PROGRAM [--guests 60] [--postgres URL|temporary] [--only NAME]
//
// It starts the server itself, and submits each exercise's starter and answers. With PostgreSQL, all are graded there, and
// so are the answers of `server/tests/exercises/answers.txt`. Then the class sends 20 different answers at once. The
// baseline is a request that grades nothing. It exits with 1 if an attempt is graded wrongly. First it measures the
// server's CPU time while the class's phones load their pages, on Linux.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';

const DEFAULTS = { guests: '60', postgres: '', only: '' };
const { values: options, positionals: [program] } = parseArgs({
  allowPositionals: true,
  options: Object.fromEntries(Object.entries(DEFAULTS).map(([name, value]) => [name, { type: 'string', default: value }])),
});
const START_MS_MAX = 30_000;
const ALONE_MS_MAX = 3_000;
/** These exercises have longer handlers and more starting states, and so a target of their own. */
const LARGE = new Set(['child-before-parent', 'two-formats', 'join-two-events', 'late-payment', 'fan-in']);
const LARGE_MS_MAX = 10_000;
const CLASS_MS_MAX = 60_000;
const CLASS_ANSWERS = 20;
const PHONE_PAGES = ['/class', '/dashboard?buy', '/exercises/lost-update'];
const TICKS_PER_S = 100;
/** The pause between two looks at the server while a class submits. */
const PROBE_MS = 50;

const median = (numbers) => numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)];

async function timed(work) {
  const started = performance.now();
  await work();
  return Math.round(performance.now() - started);
}

/** Waits until the server has printed the teacher's link and the join code. */
async function credentials(server) {
  let printed = '';
  server.stdout.on('data', (chunk) => (printed += chunk));
  for (const started = Date.now(); Date.now() - started < START_MS_MAX && server.exitCode === null; await sleep(20)) {
    const [port, key, code] = [/listens on http:\/\/127\.0\.0\.1:(\d+)/, /\/teach\/(\w+)/, /with the code (\w+)/].map((form) => form.exec(printed)?.[1]);
    if (port && key && code) return { url: `http://127.0.0.1:${port}`, key, code };
  }
  throw new Error(`the server did not start:\n${printed}`);
}

async function cookies(url, init) {
  const response = await fetch(url, { ...init, redirect: 'manual' });
  return response.headers.getSetCookie().map((cookie) => cookie.split(';')[0]).join('; ');
}

/** The file's answers that this database can grade. */
function answers(name, database) {
  const text = readFileSync(new URL(`../src/exercises/built-in/${name}.sql`, import.meta.url), 'utf8');
  const runs = (section) => database === 'postgres' || !/^.*\(PostgreSQL\)\n/.test(section);
  return text.split('\n-- @').filter((section) => section.startsWith('answer') && runs(section)).map((section) => section.replace(/.*\n/, ''));
}

/** The right answers of learners, each with its exercise. */
function learnersAnswers() {
  const text = readFileSync(new URL('../tests/exercises/answers.txt', import.meta.url), 'utf8');
  const found = text.split('\n## ').map((section) => /^(\S+) right .*\n([^]*)/.exec(section));
  return found.filter(Boolean).map(([, name, sql]) => ({ name, sql }));
}

/** The user and system time of a process, in seconds. */
function cpuSeconds(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_S;
}

/** Downloads an address as a browser does over plain HTTP, and returns the bytes that were sent. */
async function download(address, cookie) {
  const [response] = await once(get(address, { headers: { cookie, 'accept-encoding': 'gzip, deflate' } }), 'response');
  if (response.statusCode !== 200) throw new Error(`${address}: ${response.statusCode}`);
  let bytes = 0;
  for await (const chunk of response) bytes += chunk.length;
  return bytes;
}

/** Each guest loads the class's page, the Buy page and an exercise, with all their files and an empty cache. */
async function loadPhones(url, guests, pid) {
  const text = (path) => fetch(url + path, { headers: { cookie: guests[0] } }).then((response) => response.text());
  const files = new Set((await text(PHONE_PAGES.at(-1))).match(/\/(pkg|fonts)\/[\w.-]+/g));
  const glue = await text([...files].find((path) => path.endsWith('.js')));
  files.add(`/pkg/${/interleave\.\w+-later\.wasm/.exec(glue)[0]}`);
  const before = cpuSeconds(pid);
  const load = async (guest) => {
    let bytes = 0;
    for (const path of [...PHONE_PAGES, ...files]) bytes += await download(url + path, guest);
    return bytes;
  };
  const [bytes] = await Promise.all(guests.map(load));
  const seconds = (cpuSeconds(pid) - before).toFixed(2);
  console.log(`${guests.length} phones load ${Math.round(bytes / 1000)} kB each: ${seconds} s of server CPU (target 3)`);
}

async function measure({ url, key, code }, pid) {
  const teacher = await cookies(`${url}/teach/${key}`);
  const enter = () => cookies(`${url}/join`, { method: 'POST', body: new URLSearchParams({ code }) });
  const guests = [];
  while (guests.length < Number(options.guests)) guests.push(await enter());
  const list = () => fetch(`${url}/api/v1/exercises`, { headers: { cookie: teacher } }).then((response) => response.json());
  let sent = 0;
  /** A first line of its own keeps the server from giving a remembered grade. */
  const unique = (sql) => `\\set unused ${++sent}\n${sql}`;
  const attempt = async (cookie, name, sql, solves) => {
    const init = { method: 'POST', headers: { cookie, 'content-type': 'application/json' }, body: JSON.stringify({ sql }) };
    const result = await (await fetch(`${url}/api/v1/exercises/${name}/attempts`, init)).json();
    if (result.solved !== solves) throw new Error(`${name}: ${result.detail ?? result.report.incomplete_reason}\n${sql}`);
    return result.interleavings;
  };

  if (process.platform === 'linux') await loadPhones(url, guests, pid);
  console.log(`baseline, listing the exercises: ${await timed(list)} ms`);
  const right = [];
  for (const { name, database, starter } of (await list()).exercises) {
    if ((options.only && name !== options.only) || (database !== 'sqlite' && !options.postgres)) continue;
    const learners = learnersAnswers().filter((answer) => options.postgres && answer.name === name);
    const fixes = [...answers(name, database), ...learners.map(({ sql }) => sql)];
    const [times, runs] = [[], []];
    const broken = await timed(() => attempt(teacher, name, starter, false));
    for (const sql of fixes) times.push(await timed(async () => runs.push(await attempt(teacher, name, unique(sql), true))));
    console.log(
      `${name} on ${database}: starter ${broken} ms; ${fixes.length} right answers, median ${median(times)} ms, ` +
        `longest ${Math.max(...times)} ms (target ${LARGE.has(name) ? LARGE_MS_MAX : ALONE_MS_MAX}), at most ${Math.max(...runs)} runs`,
    );
    right.push(...fixes.map((sql) => ({ name, sql })));
  }

  const spread = (_, index) => right[Math.floor((index * right.length) / CLASS_ANSWERS)];
  const chosen = Array.from({ length: CLASS_ANSWERS }, spread).map(({ name, sql }) => ({ name, sql: unique(sql) }));
  const submit = (guest, index) => attempt(guest, chosen[index % CLASS_ANSWERS].name, chosen[index % CLASS_ANSWERS].sql, true);
  const [probes, state] = [[], { isOver: false }];
  const all = timed(() => Promise.all(guests.map(submit)));
  const probe = async () => {
    for (; !state.isOver; await sleep(PROBE_MS)) probes.push(await timed(list));
  };
  const [last] = await Promise.all([all.finally(() => (state.isOver = true)), probe()]);
  console.log(
    `${guests.length} guests send ${CLASS_ANSWERS} different answers at once: ${last} ms (target ${CLASS_MS_MAX}); ` +
      `the teacher's slowest request ${Math.max(...probes)} ms`,
  );
}

const data = mkdtempSync(join(tmpdir(), 'interleave-exercises-'));
const engine = options.postgres ? ['--engine', `postgres=${options.postgres}`] : ['--no-temporary-postgres'];
const server = spawn(program, ['serve', '--share', '--listen', '127.0.0.1:0', '--data', data, ...engine], { stdio: ['ignore', 'pipe', 'inherit'] });
const ended = once(server, 'exit');
try {
  await measure(await credentials(server), server.pid);
} finally {
  server.kill('SIGTERM');
  await ended;
  rmSync(data, { recursive: true, force: true });
}
