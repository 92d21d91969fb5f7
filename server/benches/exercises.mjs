// Measures how long attempts take on a shared server: one at a time, and a whole class at once.
//
//   node server/benches/exercises.mjs PROGRAM [--rounds 5] [--guests 60] [--postgres URL] [--only NAME]
//
// It starts the server itself, and submits each exercise's starter and answers. The baseline is a request that grades
// nothing. It prints one line for each exercise, and exits with 1 if an attempt is refused or graded wrongly.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';

const DEFAULTS = { rounds: '5', guests: '60', postgres: '', only: '' };
const { values: options, positionals: [program] } = parseArgs({
  allowPositionals: true,
  options: Object.fromEntries(Object.entries(DEFAULTS).map(([name, value]) => [name, { type: 'string', default: value }])),
});
const START_MS_MAX = 30_000;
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
    const [port, key, code] = [/127\.0\.0\.1:(\d+)/, /\/teach\/(\w+)/, /with the code (\w+)/].map((form) => form.exec(printed)?.[1]);
    if (port && key && code) return { url: `http://127.0.0.1:${port}`, key, code };
  }
  throw new Error(`the server did not start:\n${printed}`);
}

async function cookies(url, init) {
  const response = await fetch(url, { ...init, redirect: 'manual' });
  return response.headers.getSetCookie().map((cookie) => cookie.split(';')[0]).join('; ');
}

function answers(name) {
  const text = readFileSync(new URL(`../src/exercises/built-in/${name}.sql`, import.meta.url), 'utf8');
  return text.split('\n-- @').filter((section) => section.startsWith('answer')).map((section) => section.replace(/.*\n/, ''));
}

async function measure({ url, key, code }) {
  const teacher = await cookies(`${url}/teach/${key}`);
  const enter = () => cookies(`${url}/join`, { method: 'POST', body: new URLSearchParams({ code }) });
  const guests = [];
  while (guests.length < Number(options.guests)) guests.push(await enter());
  const list = () => fetch(`${url}/api/v1/exercises`, { headers: { cookie: teacher } }).then((response) => response.json());
  const attempt = async (cookie, name, sql, solves) => {
    const init = { method: 'POST', headers: { cookie, 'content-type': 'application/json' }, body: JSON.stringify({ sql }) };
    const result = await (await fetch(`${url}/api/v1/exercises/${name}/attempts`, init)).json();
    if (result.solved !== solves) throw new Error(`${name}: ${result.detail ?? `solved is ${result.solved}`}`);
  };
  const repeated = async (work) => {
    const times = [];
    while (times.length < Number(options.rounds)) times.push(await timed(work));
    return median(times);
  };

  console.log(`baseline, listing the exercises: ${await repeated(list)} ms`);
  for (const { name, database, starter } of (await list()).exercises) {
    if ((options.only && name !== options.only) || (database !== 'sqlite' && !options.postgres)) continue;
    const [fixes, times] = [answers(name), []];
    for (const sql of [starter, ...fixes]) times.push(await repeated(() => attempt(teacher, name, sql, sql !== starter)));
    let line = `${name}: starter ${times[0]} ms, answers ${times.slice(1).join(', ')} ms (target 1000)`;
    if (database === 'sqlite') {
      const [probes, state] = [[], { isOver: false }];
      const all = timed(() => Promise.all(guests.map((guest, index) => attempt(guest, name, fixes[index % fixes.length], true))));
      const probe = async () => {
        for (; !state.isOver; await sleep(PROBE_MS)) probes.push(await timed(list));
      };
      const [last] = await Promise.all([all.finally(() => (state.isOver = true)), probe()]);
      line += `; ${guests.length} at once ${last} ms (target 10000), the teacher's slowest request ${Math.max(...probes)} ms`;
    }
    console.log(line);
  }
}

const data = mkdtempSync(join(tmpdir(), 'interleave-exercises-'));
const engine = options.postgres ? ['--engine', `postgres=${options.postgres}`] : [];
const server = spawn(program, ['serve', '--share', '--listen', '127.0.0.1:0', '--data', data, ...engine], { stdio: ['ignore', 'pipe', 'inherit'] });
const ended = once(server, 'exit');
try {
  await measure(await credentials(server));
} finally {
  server.kill('SIGTERM');
  await ended;
  rmSync(data, { recursive: true, force: true });
}
