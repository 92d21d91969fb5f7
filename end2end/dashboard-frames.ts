// Measures the dashboard's frame times and memory at 200 orders a second, with a trigger every five seconds.
//
//   npx playwright test -c dashboard-frames.config.ts
//
// DASHBOARD_SECONDS sets the duration (60 by default). Use an optimised build on a quiet machine.
import type { Page } from '@playwright/test';
import { expect, test } from './tests/lab.js';

const SECONDS: number = Number(process.env.DASHBOARD_SECONDS ?? 60);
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

/** The JavaScript heap and the DOM after a garbage collection. */
async function memory(page: Page): Promise<string> {
  const session = await page.context().newCDPSession(page);
  await session.send('HeapProfiler.collectGarbage');
  const { usedSize } = await session.send('Runtime.getHeapUsage');
  const { nodes } = await session.send('Memory.getDOMCounters');
  return `${(usedSize / 1e6).toFixed(1)} MB of JavaScript heap, ${nodes} DOM nodes`;
}

test('the dashboard stays smooth at 200 orders a second', async ({ lab }) => {
  await lab.open('/dashboard?orders_per_s=200');
  await expect(lab.at('dashboard')).toHaveAttribute('data-phase', 'live');
  const rounds = Math.ceil((SECONDS * 1_000) / TRIGGER_EVERY_MS);
  const times: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await lab.at(`trigger-${TRIGGERS[round % TRIGGERS.length]}`).click();
    times.push(...(await frames(lab.page, TRIGGER_EVERY_MS)));
    if (round === Math.floor(rounds / 3)) console.log(`after a third: ${await memory(lab.page)}`);
  }
  console.log(`at the end: ${await memory(lab.page)}, ${await lab.at('tile-orders-value').innerText()} orders a second`);
  const share = times.filter((time) => time <= FRAME_MS_MAX).length / times.length;
  const longest = times.reduce((most, time) => Math.max(most, time), 0);
  console.log(`${times.length} frames, ${(share * 100).toFixed(2)} % within ${FRAME_MS_MAX} ms, longest ${longest.toFixed(0)} ms`);
  expect(share).toBeGreaterThanOrEqual(0.99);
});
