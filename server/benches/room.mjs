// Measures what the teacher sees of a room, in Chromium, against a running shared server.
//
//   node server/benches/room.mjs TEACHERS_LINK [--guests 60] [--rounds 3] [--remote]
//
// With `--remote`, against `--playlist workshop`, it times the desk's presses until the projector shows them. Otherwise:
// It times a join, a vote and a solution from the guest's request to the change on the teacher's page, and the votes of all guests at once. Then it counts the
// frames of the teacher's dashboard, alone and while all guests submit at once. The guests are HTTP clients, each with the
// room's websocket. It needs `npm ci` in end2end, clears the room first, and exits with 1 if a target is missed.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';

const { chromium } = createRequire(new URL('../../end2end/', import.meta.url))('@playwright/test');
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { remote: { type: 'boolean' }, guests: { type: 'string', default: '60' }, rounds: { type: 'string', default: '3' } },
});
const [link, guestCount, rounds] = [positionals[0], Number(values.guests), Number(values.rounds)];
if (!URL.canParse(link) || ![guestCount, rounds].every((number) => Number.isInteger(number) && number > 0)) {
  console.error('Usage: node server/benches/room.mjs TEACHERS_LINK [--guests 60] [--rounds 3] [--remote]');
  process.exit(2);
}

const SEEN_MS_MAX = 500;
const SHOWN_MS_MAX = 300;
const GRADED_MS_MAX = 60_000;
/** A frame that takes longer has missed two refreshes at 60 Hz. */
const FRAME_MS_MAX = 34;
/** The frames a second that the dashboard must keep. */
const FRAME_RATE_MIN = 30;
const QUIET_MS = 3_000;
/** The pause between two timed events, so that each is shown on its own. */
const PAUSE_MS = 60;
const EXERCISE = '/exercises/lost-update';

const percentile = (numbers, share) => numbers.toSorted((a, b) => a - b)[Math.ceil(numbers.length * share) - 1];
const rate = (frames) => (1_000 * frames.length) / frames.reduce((all, one) => all + one, 0);

function report(isMet, text) {
  console.log(`${isMet ? 'met   ' : 'MISSED'} ${text}`);
  if (!isMet) process.exitCode = 1;
}

/** Posts a form or JSON text. A status of 400 or more throws. */
async function post(cookie, path, body) {
  const headers = typeof body === 'string' ? { cookie, 'content-type': 'application/json' } : { cookie };
  const response = await fetch(new URL(path, link), { method: 'POST', headers, body, redirect: 'manual' });
  const text = await response.text();
  if (response.status >= 400) throw new Error(`POST ${path}: ${response.status} ${text}`);
  return { text, cookie: response.headers.getSetCookie().map((each) => each.split(';')[0]).join('; ') };
}

/** Opens the room's websocket and discards its frames unread, to take little processor time. */
async function connect(cookie, path = '/api/v1/room/feed') {
  const key = randomBytes(16).toString('base64');
  const headers = { cookie, connection: 'upgrade', upgrade: 'websocket', 'sec-websocket-version': 13, 'sec-websocket-key': key };
  const [, socket] = await once(request(new URL(path, link), { headers, agent: false }).end(), 'upgrade');
  // An empty, masked pong keeps the connection alive.
  const pongs = setInterval(() => socket.write(Buffer.from([0x8a, 0x80, 0, 0, 0, 0])), 10_000);
  socket.on('close', () => clearInterval(pongs)).on('error', () => {}).resume();
  return socket;
}

let submissions = 0;
/** Submits a right fix. Each differs from all others, so that no cache can answer it. */
async function solve(cookie) {
  const sql = `update account set balance = balance + :amount where id = :account and ${++submissions} > 0;`;
  const { text } = await post(cookie, `/api/v1${EXERCISE}/attempts`, JSON.stringify({ sql }));
  if (!JSON.parse(text).solved) throw new Error(`A right fix was not accepted: ${text}`);
}

/** Makes each guest act in turn, and reports the time until the teacher's page has the text for that many guests. */
async function timeEach(desk, name, act, textFor) {
  const times = [];
  for (let index = 0; index < guestCount; index++) {
    const watching = await desk.evaluateHandle((text) => {
      const main = document.querySelector('main');
      const seenAt = new Promise((resolve) => {
        const observer = new MutationObserver(() => {
          if (!main.textContent.includes(text)) return;
          observer.disconnect();
          resolve(Date.now());
        });
        observer.observe(main, { subtree: true, childList: true, characterData: true });
      });
      return { seenAt };
    }, textFor(index + 1));
    const start = Date.now();
    await act(index);
    times.push((await watching.evaluate(({ seenAt }) => seenAt)) - start);
    await sleep(PAUSE_MS);
  }
  const [p50, p95, max] = [0.5, 0.95, 1].map((share) => percentile(times, share));
  report(p95 <= SEEN_MS_MAX, `the teacher sees ${name}: p50 ${p50} ms, p95 ${p95} ms, longest ${max} ms`);
}

/** Returns the times between the page's animation frames while `work` runs. */
async function framesDuring(page, work) {
  const recording = await page.evaluateHandle(() => {
    const state = { times: [], isOver: false };
    const next = (last) =>
      requestAnimationFrame((now) => {
        if (last) state.times.push(now - last);
        if (!state.isOver) next(now);
      });
    next();
    return state;
  });
  await work();
  return recording.evaluate((state) => Object.assign(state, { isOver: true }).times);
}

function describe(frames) {
  const share = frames.filter((time) => time <= FRAME_MS_MAX).length / frames.length;
  return `${rate(frames).toFixed(1)} frames/s, ${(100 * share).toFixed(1)} % within ${FRAME_MS_MAX} ms`;
}

async function measureDashboard(dashboard, guests) {
  await dashboard.goto('/dashboard?orders_per_s=20');
  await dashboard.locator('[data-testid=dashboard][data-phase=live]').waitFor();
  const [quiet, busy, waits] = [[], [], []];
  for (let round = 0; round < rounds; round++) {
    quiet.push(...(await framesDuring(dashboard, () => sleep(QUIET_MS))));
    const submitAll = async () => {
      const start = Date.now();
      await Promise.all(guests.map(solve));
      waits.push(Date.now() - start);
    };
    busy.push(...(await framesDuring(dashboard, submitAll)));
  }
  report(Math.max(...waits) <= GRADED_MS_MAX, `${guests.length} guests submit at once, and all have a result after ${waits.join(', ')} ms`);
  report(rate(busy) >= FRAME_RATE_MIN, `the dashboard meanwhile: ${describe(busy)}; otherwise ${describe(quiet)}`);
}

async function measureWork(teacher, desk, guests) {
  await teacher.request.post('/room/ask', { form: { link: '/lessons/lost-update?part=1' } });
  const ballot = await (await fetch(new URL('/vote', link), { headers: { cookie: guests[0] } })).text();
  const [, question] = /name="question" value="(\d+)"/.exec(ballot);
  const vote = (index, guess = '2') => post(guests[index], '/vote', new URLSearchParams({ question, guess }));
  await timeEach(desk, 'a vote', vote, (count) => `${count} of ${guestCount} voted`);

  const waits = [];
  for (let round = 0; round < rounds; round++) {
    const start = Date.now();
    await Promise.all(guests.map((_, index) => vote(index, `${1 + (round % 2)}`).then(() => waits.push(Date.now() - start))));
    await sleep(QUIET_MS);
  }
  const [p50, p95] = [0.5, 0.95].map((share) => percentile(waits, share));
  report(p95 <= SHOWN_MS_MAX, `${guestCount} guests vote at once, and a vote is stored and confirmed: p50 ${p50} ms, p95 ${p95} ms`);

  await teacher.request.post('/room/assign', { form: { page: EXERCISE } });
  await timeEach(desk, 'a solution, with its grading', (index) => solve(guests[index]), (count) => `${count} of ${guestCount} solved`);

  await measureDashboard(await teacher.newPage(), guests);
}

/** The time from an input on `source` to the projector's first frame in which an element has changed. */
async function timePress(source, projector, selector, press) {
  const input = await source.evaluateHandle(() => ({
    at: new Promise((resolve) => {
      for (const type of ['keyup', 'keydown', 'click']) addEventListener(type, () => resolve(Date.now()), { once: true, capture: true });
    }),
  }));
  const change = await projector.evaluateHandle((selector) => {
    const html = () => document.querySelector(selector).outerHTML;
    const before = html();
    const look = (resolve) => requestAnimationFrame(() => (html() === before ? look(resolve) : resolve(Date.now())));
    return { at: new Promise(look) };
  }, selector);
  await press();
  return (await change.evaluate(({ at }) => at)) - (await input.evaluate(({ at }) => at));
}

async function measureRemote(teacher, desk, guests) {
  const [projector] = await Promise.all([teacher.waitForEvent('page'), desk.getByTestId('room-projector').click()]);
  await desk.getByText('Projector connected').waitFor();
  const summary = (times) => `p50 ${percentile(times, 0.5)} ms, p95 ${percentile(times, 0.95)} ms of ${times.length}`;
  const judge = (name, times) => report(percentile(times, 0.95) <= SHOWN_MS_MAX, `${name}: ${summary(times)}`);
  const jump = async (title) => {
    const stop = desk.getByTestId('room-stop').filter({ hasText: title });
    const start = await stop.evaluate((link) => (link.click(), Date.now()));
    await desk.locator(`[data-stop="${parseInt(await stop.innerText())}"][aria-busy=false]`).waitFor();
    await projector.waitForFunction(() => performance.getEntriesByType('paint').length > 0);
    return Math.round(await projector.evaluate(() => performance.timeOrigin + performance.getEntriesByType('paint').at(-1).startTime)) - start;
  };
  const repeat = async (measure) => {
    const times = [];
    for (let index = 0; index < 10 * rounds; index++) {
      times.push(await measure(index));
      await sleep(500);
    }
    return times;
  };
  // Each guest loads its page again when the class moves, as a phone does.
  const reload = (cookie) => fetch(new URL('/class', link), { headers: { cookie } }).then((page) => page.text());
  guests.forEach((cookie, index) => sockets[index].on('data', () => reload(cookie).catch(() => {})));

  judge('a jump, until the first paint', await repeat((index) => jump(index % 2 ? 'The same crash' : 'How to read')));
  await desk.keyboard.press('PageDown');
  await projector.locator('[data-play=ended]').waitFor();
  const steps = (source) => repeat((index) => timePress(source, projector, '.shop-sentence', () => source.keyboard.press(index % 2 ? 'PageUp' : 'PageDown')));
  judge("a scene's step from the desk", await steps(desk));
  console.log(`       the same step on the projector's own keys: ${summary(await steps(projector))}`);

  await jump('Everything in a running shop');
  const system = await projector.getByTestId('dashboard').getAttribute('data-system');
  for (const cookie of guests) sockets.push(await connect(cookie, `/api/v1/systems/${system}/feed?traces=1&flow=1`));
  const flip = () => timePress(desk, projector, '#protection-dedup', () => desk.getByTestId('room-protection-dedup').click());
  const frames = await framesDuring(desk, async () => judge('a switch under random faults, which all guests watch', await repeat(flip)));
  console.log(`       the desk meanwhile: ${describe(frames)}`);
}

const args = ['--disable-gpu', '--disable-background-networking', ...(process.getuid?.() === 0 ? ['--no-sandbox'] : [])];
const browser = await chromium.launch({ executablePath: process.env.INTERLEAVE_CHROMIUM ?? '/usr/bin/chromium', args });
const sockets = [];
try {
  const teacher = await browser.newContext({ baseURL: new URL(link).origin, viewport: { width: 1440, height: 900 } });
  const desk = await teacher.newPage();
  await desk.goto(link);
  await teacher.request.post('/room/clear');
  const code = await desk.locator('.code').innerText();
  const guests = [];
  const join = async (index) => {
    guests.push((await post('', '/join', new URLSearchParams({ code, nickname: `bench ${index + 1}.` }))).cookie);
    sockets.push(await connect(guests[index]));
  };
  await timeEach(desk, 'a join', join, (count) => `bench ${count}.`);

  await (values.remote ? measureRemote : measureWork)(teacher, desk, guests);
} finally {
  sockets.forEach((socket) => socket.destroy());
  await browser.close();
}
