// Measures the time from a press on an idea of What if to the first frame with a step of its run, on a new server.
//
//   node server/benches/ideas.mjs PROGRAM [--only SCENE] [--read-ms 0]
//
// The first press in a scene follows the opening of the tab after --read-ms, so by default it includes the recording.
// PostgreSQL is started with the server. The script exits with 1 if the target is missed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';

const { chromium } = createRequire(new URL('../../end2end/', import.meta.url))('@playwright/test');
const { values: options, positionals: [program] } = parseArgs({
  allowPositionals: true,
  options: { only: { type: 'string' }, 'read-ms': { type: 'string', default: '0' } },
});
const PRESS_MS_MAX = 500;
const WAIT_MS_MAX = 30_000;

async function address(server) {
  for await (const line of createInterface(server.stdout)) {
    const url = /listens on (http:\/\/[\d.]+:\d+)/.exec(line)?.[1];
    if (url) return url;
  }
  throw new Error('the server did not start');
}

function pressMs(button) {
  return button.evaluate(async (element, limit) => {
    const started = performance.now();
    element.click();
    do await new Promise(requestAnimationFrame);
    while (!document.querySelector('[data-testid=what-if-picture] [data-testid=timeline-step]') && performance.now() - started < limit);
    return Math.round(performance.now() - started);
  }, WAIT_MS_MAX);
}

async function measure(page, url, scene) {
  await page.goto(`${url}/dashboard?scene=${scene}`);
  await page.locator('[data-phase=live]').waitFor();
  await page.getByTestId('scene-tab-3').click();
  await page.waitForTimeout(Number(options['read-ms']));
  const rows = [];
  for (const button of await page.getByTestId('what-if').all()) {
    rows.push({ scene, ms: await pressMs(button), idea: await button.getAttribute('data-idea') });
    await page.getByTestId('what-if-back').click();
  }
  return rows;
}

const data = mkdtempSync(join(tmpdir(), 'interleave-ideas-'));
const browser = await chromium.launch({ executablePath: process.env.INTERLEAVE_CHROMIUM });
const server = spawn(program, ['serve', '--listen', '127.0.0.1:0', '--data', data, '--engine', 'postgres=temporary'], { stdio: ['ignore', 'pipe', 'inherit'] });
const exited = once(server, 'exit');
try {
  const [url, page] = await Promise.all([address(server), browser.newPage({ viewport: { width: 1366, height: 650 } })]);
  await page.goto(`${url}/dashboard?scene=lost-update`);
  const { scenes } = JSON.parse(await page.locator('#idea-menu').textContent());
  const rows = [];
  for (const scene of options.only ? [options.only] : Object.keys(scenes)) rows.push(...(await measure(page, url, scene)));
  console.table(rows);
  const times = rows.map(({ ms }) => ms).toSorted((a, b) => a - b);
  console.log(`${times.length} presses: median ${times[Math.floor(times.length / 2)]} ms, slowest ${times.at(-1)} ms, target ${PRESS_MS_MAX} ms`);
  if (times.at(-1) > PRESS_MS_MAX) process.exitCode = 1;
} finally {
  await browser.close();
  server.kill();
  await exited;
  rmSync(data, { recursive: true });
}
