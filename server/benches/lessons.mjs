// Measures a lesson's opening scene on a new server: a class that opens it together, its place on the screen, and a press.
//
//   node server/benches/lessons.mjs PROGRAM [--learners 60] [--only LESSON]
//
// The class is the lesson's first visit, so its time includes the recording. It counts until the last document has
// arrived with its picture. The baseline is the same class on the glossary. It exits with 1 if a target is missed.
// It also times the server's start, and `doctor --lessons` on a folder with one long lesson.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';

const { chromium } = createRequire(new URL('../../end2end/', import.meta.url))('@playwright/test');
const { values: options, positionals: [program] } = parseArgs({
  allowPositionals: true,
  options: { learners: { type: 'string', default: '60' }, only: { type: 'string' } },
});
const CLASS_MS_MAX = 2_000;
const CHECK_MS_MAX = 5_000;
const PRESS_MS_MAX = 200;
/** The share of the picture that must be on the first screen, in percent. */
const SHOWN_MIN = 80;
const LAPTOP = { width: 1366, height: 650 };
const PHONE = { width: 390, height: 844 };
const PICTURE = '[data-testid=lesson-scene] :is(.shop-picture, .run-picture)';

async function address(server) {
  for await (const line of createInterface(server.stdout)) {
    const url = /listens on (http:\/\/[\d.]+:\d+)/.exec(line)?.[1];
    if (url) return url;
  }
  throw new Error('the server did not start');
}

async function openTogether(url) {
  const started = performance.now();
  const pages = await Promise.all(Array.from({ length: Number(options.learners) }, async () => (await fetch(url)).text()));
  return { ms: Math.round(performance.now() - started), hasPicture: pages.every((page) => page.includes('"scene-trigger"')) };
}

async function shownPercent(page, viewport) {
  await page.setViewportSize(viewport);
  const { y, height } = await page.locator(PICTURE).boundingBox();
  return Math.round(100 * Math.min(1, (viewport.height - y) / height));
}

/** The time from a press on the trigger to the first frame with a changed picture. */
function pressMs(page) {
  return page.evaluate(async (selector) => {
    const drawn = () => document.querySelector(selector).innerHTML;
    const [before, started] = [drawn(), performance.now()];
    document.querySelector('[data-testid=scene-trigger]').click();
    do await new Promise(requestAnimationFrame);
    while (drawn() === before && performance.now() - started < 5_000);
    return Math.round(performance.now() - started);
  }, PICTURE);
}

async function measure(url, browser, lesson) {
  const { ms, hasPicture } = await openTogether(`${url}/lessons/${lesson}`);
  const page = await browser.newPage();
  let shops = 0;
  page.on('request', (request) => (shops += Number(request.url().includes('/systems'))));
  await page.goto(`${url}/lessons/${lesson}`);
  await page.locator('body[data-hydrated]').waitFor();
  const [phone, laptop, press] = [await shownPercent(page, PHONE), await shownPercent(page, LAPTOP), await pressMs(page)];
  await page.close();
  const isMet = hasPicture && ms <= CLASS_MS_MAX && press <= PRESS_MS_MAX && Math.min(phone, laptop) >= SHOWN_MIN && shops === 0;
  if (!isMet) process.exitCode = 1;
  return { lesson, 'class, ms': ms, 'in the HTML': hasPicture, 'press, ms': press, 'laptop, %': laptop, 'phone, %': phone, shops, met: isMet };
}

/** @returns {number} The time that `doctor` takes with one lesson. */
function checkMs() {
  const folder = mkdtempSync(join(tmpdir(), 'interleave-own-lesson-'));
  try {
    copyFileSync(new URL('../../app/lessons/out-of-order.toml', import.meta.url), join(folder, 'own.toml'));
    const started = performance.now();
    execFileSync(program, ['doctor', '--listen', '127.0.0.1:0', '--data', join(folder, 'data'), '--lessons', folder]);
    return Math.round(performance.now() - started);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const checked = checkMs();
console.log(`a folder with one lesson is checked in ${checked} ms`);
if (checked > CHECK_MS_MAX) process.exitCode = 1;

const data = mkdtempSync(join(tmpdir(), 'interleave-lessons-'));
const browser = await chromium.launch({ executablePath: process.env.INTERLEAVE_CHROMIUM });
const spawned = performance.now();
const server = spawn(program, ['serve', '--listen', '127.0.0.1:0', '--data', data, '--no-temporary-postgres'], { stdio: ['ignore', 'pipe', 'inherit'] });
const exited = once(server, 'exit');
try {
  const url = await address(server);
  console.log(`the server listens after ${Math.round(performance.now() - spawned)} ms`);
  console.log(`baseline: ${options.learners} learners open the glossary in ${(await openTogether(`${url}/glossary`)).ms} ms`);
  const { lessons } = await (await fetch(`${url}/api/v1/catalog`)).json();
  // The comparison of `versions` goes on in the background, so that lesson comes last.
  const names = lessons.map(({ name }) => name).toSorted((a, b) => Number(a === 'versions') - Number(b === 'versions'));
  const rows = [];
  for (const name of options.only ? [options.only] : names) rows.push(await measure(url, browser, name));
  console.table(rows);
} finally {
  await browser.close();
  server.kill();
  await exited;
  rmSync(data, { recursive: true });
}
