// A connection that breaks: the page says so, comes back, and neither misses nor repeats an entry.
import type { WebSocketRoute } from '@playwright/test';
import { Api, type Entry } from './api.js';
import { CLASSIC_ADDRESS, expect, test, withAllOpen, workbench } from './lab.js';
import { Server } from './server.js';
import { SERVER_GONE } from './watch.js';
import { WORDING } from './wording.js';

/** The first connection brings this many entries, and then breaks, be it in the middle of a frame. */
const HEARD_BEFORE = 10;

type Frame = { kind: string; entries?: Entry[] };

function after(socket: WebSocketRoute): number {
  return Number(new URL(socket.url()).searchParams.get('after'));
}

test('a dropped websocket says so, and goes on from the very next entry', async ({ lab }) => {
  const asked: number[] = [];
  const heard: number[] = [];
  let mend = (): void => undefined;
  const mended = new Promise<void>((resolve) => (mend = resolve));
  await lab.page.routeWebSocket(/\/feed\?/, async (socket) => {
    asked.push(after(socket));
    // Every connection but the first waits until the test has seen what the page says meanwhile.
    if (asked.length > 1) await mended;
    const server = socket.connectToServer();
    server.onMessage((message) => {
      if (asked.length === 1 && heard.length >= HEARD_BEFORE) return;
      const frame = JSON.parse(String(message)) as Frame;
      const entries = asked.length > 1 ? frame.entries : frame.entries?.slice(0, HEARD_BEFORE - heard.length);
      heard.push(...(entries ?? []).map(({ seq }) => seq));
      socket.send(JSON.stringify({ ...frame, ...(entries && { entries }) }));
      if (asked.length === 1 && heard.length >= HEARD_BEFORE) void Promise.all([socket.close(), server.close()]);
    });
  });

  await lab.open(workbench({ strategy: 'atomic-update', buyers: 4, purchases: 4, quantity: 50, pace: 'brisk' }));
  await lab.at('run').click();
  await expect(lab.at('connection')).toHaveAttribute('data-state', 'lost');
  const last = heard.at(-1)!;
  await expect(lab.at('connection')).toContainText(new RegExp(`\\b${last + 1}\\b`));
  await expect(lab.rows).toHaveCount(last);
  mend();

  const run = await lab.ends();
  await lab.shows(run.entries, run.entries);
  expect(asked.slice(0, 2)).toEqual([0, last]);
  expect(heard).toEqual((await lab.api.journal(run.id)).map(({ seq }) => seq));
});

test('a websocket that closes while the page draws is asked for nothing more, and the next one goes on', async ({ lab }) => {
  await lab.page.addInitScript(() => {
    let isFirst = true;
    window.WebSocket = class extends WebSocket {
      constructor(url: string | URL) {
        super(url);
        this.addEventListener('message', ({ data }) => {
          if (!isFirst || (JSON.parse(String(data)) as Frame).kind !== 'entries') return;
          isFirst = false;
          this.close();
        });
      }
    };
  });
  await lab.open(CLASSIC_ADDRESS.replace('pace=instant', 'pace=brisk'));
  const run = await lab.run();
  await expect(lab.rows).toHaveCount(run.entries);
});

for (const [what, frame] of [
  ['another protocol', { kind: 'hello', protocol: 2, run: 'any', state: 'running' }],
  ['an unknown event', { kind: 'entries', entries: [{ seq: 1, at_us: 0, wall_us: 0, event: { type: 'unheard-of' } }] }],
] as const) {
  test(`a server that speaks of ${what} is called another version, and not a lost connection`, async ({ lab }) => {
    await lab.page.routeWebSocket(/\/feed\?/, (socket) => socket.send(JSON.stringify(frame)));
    await lab.open(CLASSIC_ADDRESS);
    await lab.at('run').click();
    await expect(lab.at('connection')).toContainText(WORDING.otherVersion);
  });
}

test('a run that others watch is the same for them, from wherever they come in', async ({ lab, context }) => {
  await lab.open(withAllOpen(CLASSIC_ADDRESS.replace('pace=instant', 'pace=brisk')));
  await lab.at('run').click();
  await expect(lab.at('entry-4')).toBeVisible();
  const other = await context.newPage();
  await other.goto(withAllOpen(`/runs/${lab.runId()}`));
  const run = await lab.ends();
  await expect(other.locator('[data-run-state]')).toHaveAttribute('data-run-state', 'finished');
  const rows = other.getByTestId('entries').locator('[data-testid^="entry-"]');
  await expect(rows).toHaveText(await lab.rows.allTextContents());
  await expect(rows).toHaveCount(run.entries);
});

test('a server that goes away and comes back: the page says so, and shows the run as cut off', async ({ lab, request }) => {
  const own = await Server.start();
  let again: Server | undefined;
  lab.watch.allow(new RegExp(`foreign request: (http|ws)://${own.host}`));
  lab.watch.allow(SERVER_GONE);
  try {
    await lab.open(withAllOpen(own.url + CLASSIC_ADDRESS.replace('pace=instant', 'pace=watch')));
    await lab.at('run').click();
    await expect(lab.at('entry-4')).toBeVisible();
    again = await own.restart();
    await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
    await lab.rules('no-lost-update', 'undecided');
    const journal = await new Api(request, again.url).journal(lab.runId());
    expect(journal.map(({ seq }) => seq)).toEqual(journal.map((_, place) => place + 1));
    expect(journal.slice(-2).map(({ event }) => event.type)).toEqual(['interrupted', 'verdict']);
    await expect(lab.rows).toHaveCount(journal.length);
  } finally {
    await (again ?? own).stop();
  }
});

test('a run that was stopped stays so when its verdict comes later than that news', async ({ lab }) => {
  let letGo = (): void => undefined;
  const seen = new Promise<void>((resolve) => (letGo = resolve));
  await lab.page.routeWebSocket(/\/feed\?/, (socket) => {
    let sent = Promise.resolve();
    const send = (frame: Frame, when?: Promise<void>) => {
      sent = sent.then(() => when).then(() => socket.send(JSON.stringify(frame)));
    };
    socket.connectToServer().onMessage((message) => {
      const frame = JSON.parse(String(message)) as Frame;
      const last = frame.entries?.at(-1);
      if (last?.event.type !== 'verdict') return send(frame);
      if (frame.entries!.length > 1) send({ ...frame, entries: frame.entries!.slice(0, -1) });
      send({ ...frame, entries: [last] }, seen);
    });
  });
  await lab.open(withAllOpen(CLASSIC_ADDRESS.replace('pace=instant', 'pace=watch')));
  await lab.at('run').click();
  await expect(lab.at('entry-4')).toBeVisible();
  await lab.at('stop').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
  letGo();
  await lab.rules('no-lost-update', 'undecided');
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});

test('a server that does not answer is told in a sentence, and the button can be pressed again', async ({ lab }) => {
  lab.watch.allow(/ERR_(FAILED|CONNECTION_REFUSED)/);
  await lab.open(CLASSIC_ADDRESS);
  await lab.page.route('**/api/v1/runs', (route) => route.abort('connectionrefused'));
  await lab.at('run').click();
  await expect(lab.at('run-problem')).toContainText(WORDING.noAnswer);
  await lab.page.unroute('**/api/v1/runs');
  await lab.run();
  await expect(lab.at('run-problem')).toBeEmpty();
});

test("a server's refusal is shown in its own words", async ({ lab }) => {
  lab.watch.allow(/status of 429/);
  await lab.open(CLASSIC_ADDRESS);
  const detail = 'This session has asked for too many runs; wait a minute.';
  const problem = { type: '/problems/too-many', title: 'Too many', status: 429, detail };
  await lab.page.route('**/api/v1/runs', (route) =>
    route.fulfill({ status: 429, contentType: 'application/problem+json', json: problem }),
  );
  await lab.at('run').click();
  await expect(lab.at('run-problem')).toHaveText(detail);
  await expect(lab.state).toHaveAttribute('data-run-state', 'idle');
});
