// Measures the page of `interleave test --ui` in Chromium.
//
//   crates/test-support/throwaway-postgres.sh node server/benches/live.mjs PROGRAM [--rounds 3] [--picture docs/live.png]
//
// On a copy of examples/events it measures the time from a trigger to its first step on screen, and from a save to the new
// card. The baseline of the save is the time until the page says that the system is live. Then it watches a counterexample
// of 2,000 steps, and counts the frames. INTERLEAVE_CHROMIUM names the browser. It exits with 1 if a target is missed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const { chromium } = createRequire(new URL('../../end2end/', import.meta.url))('@playwright/test');
const { values: options, positionals: [program] } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '3' }, picture: { type: 'string' } },
});
const EXAMPLE = fileURLToPath(new URL('../../examples/events', import.meta.url));
const FIRST_STEP_MS_MAX = 250;
const CARD_MS_MAX = 5000;
const FRAMES_PER_S_MIN = 50;
const LONG_STEPS = 2000;
const PATIENCE_MS = 300_000;
const SETTLED = '[data-testid=test-card][data-settled=true]';

// Each statement uses a table, since one that uses none is no step.
const LONG_SERVICE = `
import { createServer } from 'node:http';
import pg from 'pg';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
createServer(async (request, response) => {
  if (request.method === 'POST') {
    for (let number = 0; number < ${LONG_STEPS}; number++) await pool.query('update accounts set charged = ' + (number + 1));
  }
  response.end();
}).listen(process.env.PORT);`;
const LONG_TEST = `
extends = "base.toml"
service = { command = "node long.js" }
session = [{ name = "ann", request = [{ path = "/", json = {} }] }]
invariant = [{ name = "nothing is charged", sql = "select charged = 0 from accounts" }]`;

const median = (numbers) => numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)];

async function withPage(browser, file, work) {
  const folder = mkdtempSync(join(tmpdir(), 'interleave-live-'));
  cpSync(EXAMPLE, folder, { recursive: true, filter: (path) => !['node_modules', 'dist'].includes(basename(path)) });
  symlinkSync(join(EXAMPLE, 'node_modules'), join(folder, 'node_modules'));
  writeFileSync(join(folder, 'long.js'), LONG_SERVICE);
  writeFileSync(join(folder, 'long.toml'), LONG_TEST);
  const flags = ['test', file, '--ui', '--engine', `postgres=${process.env.INTERLEAVE_TEST_POSTGRES}`];
  const child = spawn(resolve(program), flags, { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
  try {
    const [line] = await once(createInterface({ input: child.stdout }), 'line');
    const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
    page.setDefaultTimeout(PATIENCE_MS);
    await page.goto(line.slice(line.indexOf('http://')));
    await page.waitForSelector('[data-testid=test-verdict][data-verdict=broken]');
    const result = await work(page, folder);
    await page.close();
    return result;
  } finally {
    if (child.kill('SIGINT')) await once(child, 'exit');
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Runs in the page: presses a trigger, and waits for the frame that shows its first step. */
async function timeToFirstStep() {
  const began = performance.now();
  document.getElementById('trigger-duplicate').click();
  do await new Promise(requestAnimationFrame);
  while (!document.getElementById('playing'));
  return performance.now() - began;
}

/** Runs in the page: shows the counterexample from its start, then opens all its steps and scrolls through them. */
async function framesOfLongRun() {
  const gaps = [];
  let last = performance.now();
  const nextFrame = async () => {
    await new Promise(requestAnimationFrame);
    gaps.push(performance.now() - last);
    last = performance.now();
  };
  document.getElementById('test-rewind').click();
  while (!document.getElementById('playing')) await nextFrame();
  while (document.getElementById('playing')) await nextFrame();
  const all = document.querySelector('details:has([data-testid=test-all-steps])');
  all.open = true;
  for (let frame = 0; frame < 120; frame++) {
    scrollBy(0, 400);
    await nextFrame();
  }
  const perSecond = (1000 * gaps.length) / gaps.reduce((sum, gap) => sum + gap);
  return { perSecond, longest: Math.max(...gaps), lines: all.querySelectorAll('[data-testid=test-all-steps] tbody tr').length };
}

async function triggerAndSave(page, folder) {
  if (options.picture) await page.screenshot({ path: options.picture });
  const firstStep = await page.evaluate(timeToFirstStep);
  await page.waitForSelector(SETTLED);
  const saved = performance.now();
  writeFileSync(join(folder, 'src/shop/billing.ts'), readFileSync(join(folder, 'src/solution/billing.ts')));
  await page.waitForSelector('[data-phase=starting]');
  await page.waitForSelector('[data-phase=live]');
  const live = performance.now() - saved;
  // The card settles only when the search has ended.
  await page.getByTestId('test-card-now').getByText('No violation').waitFor();
  const card = performance.now() - saved;
  return { firstStep, live, card };
}

const browser = await chromium.launch({ executablePath: process.env.INTERLEAVE_CHROMIUM, args: ['--no-sandbox'] });
const rounds = [];
for (let round = 0; round < Number(options.rounds); round++) {
  const times = await withPage(browser, 'double-charge.toml', triggerAndSave);
  rounds.push({ ...times, ...(await withPage(browser, 'long.toml', (page) => page.evaluate(framesOfLongRun))) });
}
await browser.close();

const of = (name) => Math.round(median(rounds.map((round) => round[name])));
console.log(`from a trigger to its first step: ${of('firstStep')} ms (target ${FIRST_STEP_MS_MAX})`);
console.log(`from a save to the card: ${of('card')} ms (target ${CARD_MS_MAX}), of which ${of('live')} ms until the system is live`);
console.log(`a run of ${of('lines')} lines: ${of('perSecond')} frames/s (target ${FRAMES_PER_S_MIN}), the longest ${of('longest')} ms`);
const isMet = of('lines') >= LONG_STEPS && of('firstStep') <= FIRST_STEP_MS_MAX && of('card') <= CARD_MS_MAX && of('perSecond') >= FRAMES_PER_S_MIN;
process.exitCode = isMet ? 0 : 1;
