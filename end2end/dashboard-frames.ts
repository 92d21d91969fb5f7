// Measures the dashboard's frame times and memory at 200 orders a second, with a trigger every five seconds, and the
// time from each press to its first chip. Further tests measure the cards, each scene, and the steps of a race by hand.
//
//   npx playwright test -c dashboard-frames.config.ts
//
// DASHBOARD_SECONDS sets the duration (60 by default), and DASHBOARD_ORDERS the traffic. Use a quiet machine.
import type { Page } from '@playwright/test';
import { expect, test } from './tests/lab.js';

const SECONDS: number = Number(process.env.DASHBOARD_SECONDS ?? 60);
const ORDERS_PER_S: number = Number(process.env.DASHBOARD_ORDERS ?? 200);
const TRIGGERS: string[] = ['burst', 'duplicate', 'reorder', 'lose-response', 'slow-consumer'];
const TRIGGER_EVERY_MS = 5_000;
const FRAME_MS_MAX = 34;

/** The times between animation frames over a period, in milliseconds. */
function frames(page: Page, periodMs: number): Promise<number[]> {
  return page.evaluate(async (period: number): Promise<number[]> => {
    const frame = (): Promise<number> => new Promise(requestAnimationFrame);
    const times: number[] = [];
    for (let last = await frame(), end = last + period; last < end; ) {
      const now = await frame();
      times.push(now - last);
      last = now;
    }
    return times;
  }, periodMs);
}

/** Presses a trigger, and returns the milliseconds until a request of its scene is on the stage. */
function press(page: Page, trigger: string): Promise<number> {
  return page.evaluate((testid: string): Promise<number> => {
    const requests = (): string[] => [...document.querySelectorAll<HTMLElement>('[data-key^="request-"]')].map((chip) => chip.dataset.key!);
    const [known, start] = [requests(), performance.now()];
    document.querySelector<HTMLElement>(`[data-testid="${testid}"]`)!.click();
    return new Promise((resolve) => {
      const observer = new MutationObserver(() => {
        // A background order has no protection's label.
        if (!document.querySelector('.shop-guard[data-on]') || requests().every((key) => known.includes(key))) return;
        observer.disconnect();
        resolve(performance.now() - start);
      });
      observer.observe(document.querySelector('[data-testid="stage"]')!, { childList: true, subtree: true, attributes: true });
    });
  }, `trigger-${trigger}`);
}

type Watched = Window & { wasmMemory?: WebAssembly.Memory };

/** Runs in the page before its scripts. The first module exports the memory, which the lazy one shares. */
function keepWasmMemory(): void {
  const instantiate = WebAssembly.instantiateStreaming;
  WebAssembly.instantiateStreaming = async (source, imports): Promise<WebAssembly.WebAssemblyInstantiatedSource> => {
    const loaded = await instantiate(source, imports);
    (window as Watched).wasmMemory ??= loaded.instance.exports.memory as WebAssembly.Memory;
    return loaded;
  };
}

/** The JavaScript heap, the wasm's memory and the DOM after a garbage collection. */
async function memory(page: Page): Promise<string> {
  const session = await page.context().newCDPSession(page);
  await session.send('HeapProfiler.collectGarbage');
  const { usedSize } = await session.send('Runtime.getHeapUsage');
  const { nodes } = await session.send('Memory.getDOMCounters');
  const wasmBytes = await page.evaluate((): number => (window as Watched).wasmMemory!.buffer.byteLength);
  return `${(usedSize / 1e6).toFixed(1)} MB of JavaScript heap, ${(wasmBytes / 1e6).toFixed(1)} MB of wasm memory, ${nodes} DOM nodes`;
}

test(`the dashboard stays smooth at ${ORDERS_PER_S} orders a second`, async ({ lab }) => {
  await lab.page.addInitScript(keepWasmMemory);
  await lab.open(`/dashboard?orders_per_s=${ORDERS_PER_S}`);
  await expect(lab.at('dashboard')).toHaveAttribute('data-phase', 'live');
  const rounds = Math.ceil((SECONDS * 1_000) / TRIGGER_EVERY_MS);
  const times: number[] = [];
  const waits: number[] = [];
  for (let round = 0; round < rounds; round++) {
    waits.push(await press(lab.page, TRIGGERS[round % TRIGGERS.length]!));
    times.push(...(await frames(lab.page, TRIGGER_EVERY_MS)));
    if (round === Math.floor(rounds / 3)) console.log(`after a third: ${await memory(lab.page)}`);
  }
  console.log(`at the end: ${await memory(lab.page)}, ${await lab.at('tile-orders-value').innerText()} orders a second`);
  const share = times.filter((time) => time <= FRAME_MS_MAX).length / times.length;
  const longest = times.reduce((most, time) => Math.max(most, time), 0);
  console.log(`${times.length} frames, ${(share * 100).toFixed(2)} % within ${FRAME_MS_MAX} ms, longest ${longest.toFixed(0)} ms`);
  waits.sort((one, other) => one - other);
  const rate = (times.length * 1_000) / times.reduce((all, time) => all + time, 0);
  console.log(`${rate.toFixed(1)} frames a second; first chip after ${waits[waits.length >> 1]!.toFixed(0)} ms (median), ${waits.at(-1)!.toFixed(0)} ms at most`);
  expect(share).toBeGreaterThanOrEqual(0.99);
});

test('a press shows in its curve, and random faults keep the page smooth', async ({ lab, page }) => {
  await page.setViewportSize({ width: 1366, height: 650 });
  await lab.open('/dashboard?orders_per_s=0');
  await expect(lab.at('dashboard')).toHaveAttribute('data-phase', 'live');
  for (const [card, trigger] of Object.entries({ writes: 'burst', ordering: 'reorder', duplicates: 'duplicate', outbox: 'cut-broker' })) {
    await lab.at('trigger-reset').click();
    await frames(page, 2_000);
    const wait = await page.evaluate(async ([curve, button]: string[]): Promise<number> => {
      const [line, start] = [document.querySelector(`[data-testid="${curve}"] path.is-first`)!, performance.now()];
      document.getElementById(button!)!.click();
      // The axis lies at 10,000, so a shorter number is above it.
      while (!/,\d{1,4}$/.test(line.getAttribute('d')!)) await new Promise(requestAnimationFrame);
      return Math.round(performance.now() - start);
    }, [`curve-${card}`, `trigger-${trigger}`]);
    console.log(`${trigger} shows in its curve after ${wait} ms`);
  }
  await lab.at('trigger-cut-broker').click();
  for (const faults of [0, 1]) {
    await lab.open(`/dashboard?orders_per_s=20&random_faults=${faults}`);
    await expect(lab.at('dashboard')).toHaveAttribute('data-phase', 'live');
    const times = await frames(page, SECONDS * 1_000);
    console.log(`random_faults=${faults}: ${(times.length / SECONDS).toFixed(1)} frames a second`);
  }
});

test("the flow's memory stays level under random faults, and its past is drawn at once", async ({ lab, page }) => {
  await page.addInitScript(keepWasmMemory);
  await lab.open('/dashboard?orders_per_s=20&random_faults=1&dedup=none');
  for (const third of [1, 2, 3]) {
    await page.waitForTimeout((SECONDS * 1_000) / 3);
    await expect(lab.at('dashboard')).toHaveAttribute('data-phase', 'live');
    console.log(`the flow after ${Math.round((SECONDS * third) / 3)} s: ${await memory(page)}`);
  }
  const waits = await page.evaluate(async (seconds: number): Promise<number[]> => {
    const [bar, times] = [document.querySelector<HTMLInputElement>('#rewind')!, [] as number[]];
    for (let ago = 1; ago < seconds; ago++) {
      const start = performance.now();
      bar.value = String(-ago);
      bar.dispatchEvent(new Event('input', { bubbles: true }));
      // The first frame paints the moment, and the second follows that paint.
      await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
      times.push(Math.round(performance.now() - start));
    }
    return times;
  }, Math.min(SECONDS, 60));
  waits.sort((one, other) => one - other);
  console.log(`a rewound moment is drawn after ${waits[waits.length >> 1]} ms (median), ${waits.at(-1)} ms at most`);
});

test('a press moves the picture of a scene', async ({ lab, page }) => {
  await lab.open('/dashboard?scene=lost-update');
  await expect(lab.at('dashboard')).toHaveAttribute('data-phase', 'live');
  const times: number[] = [];
  const waits: number[] = [];
  for (const link of await lab.at('scene-list').getByRole('listitem').getByRole('link').all()) {
    await link.click();
    await frames(page, 1_000);
    const wait = page.evaluate(async (): Promise<number> => {
      const start = performance.now();
      document.querySelector<HTMLElement>('[data-testid="scene-trigger"]')!.click();
      while (!document.querySelector('[data-testid="stage-chip"]')) await new Promise(requestAnimationFrame);
      return Math.round(performance.now() - start);
    });
    waits.push(await wait);
    times.push(...(await frames(page, 2_500)));
    await expect(lab.at('dashboard')).toHaveAttribute('data-play', 'ended');
  }
  const rate = (times.length * 1_000) / times.reduce((all, time) => all + time, 0);
  console.log(`${rate.toFixed(1)} frames a second; first chip of each scene after ${waits.join(', ')} ms`);
});

test('a step of a race shows', async ({ lab, page }) => {
  await lab.open('/dashboard?scene=lost-update&race=1');
  await expect(lab.at('race')).toBeVisible();
  for (const stock of ['optimistic', 'row-lock', 'distributed-lock', 'none']) {
    await lab.at('protection-stock').selectOption(stock);
    const waits: number[] = [];
    for (const buyer of [1, 2, 1, 2]) {
      await frames(page, 1_000);
      const wait = page.evaluate(async (id: string): Promise<number> => {
        const { dataset } = document.querySelector<HTMLElement>('[data-testid="race"]')!;
        const [taken, start] = [dataset.steps, performance.now()];
        document.getElementById(id)!.click();
        while (dataset.steps === taken) await new Promise(requestAnimationFrame);
        return Math.round(performance.now() - start);
      }, `race-step-${buyer}`);
      waits.push(await wait);
    }
    console.log(`${stock}: each step shows after ${waits.join(', ')} ms`);
  }
});

test('the home page shows its text, and then a flow that moves', async ({ lab, page }) => {
  await page.goto('/', { waitUntil: 'commit' });
  await expect(lab.at('home-shop')).toBeAttached();
  const [text, wasm, moves] = await page.evaluate(async (): Promise<number[]> => {
    const pictures = new Set<string>();
    // The first two may be an empty canvas, before and after it has its size.
    while (pictures.size < 4) {
      await new Promise(requestAnimationFrame);
      const canvas = document.querySelector<HTMLCanvasElement>('[data-phase="live"] canvas');
      if (canvas) pictures.add(canvas.toDataURL());
    }
    const first = performance.getEntriesByType('resource').find((entry) => entry.name.endsWith('.wasm'))!;
    const times = [performance.getEntriesByName('first-contentful-paint')[0]!.startTime, first.startTime + first.duration, performance.now()];
    return times.map(Math.round);
  });
  console.log(`the home page: text after ${text} ms, wasm after ${wasm} ms, and the flow moves after ${moves} ms`);
});
