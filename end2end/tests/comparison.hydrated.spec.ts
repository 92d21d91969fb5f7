// Compare on the dashboard: its links, a measurement, and the ways to take the answer elsewhere.
import { readFile } from 'node:fs/promises';
import { expect, type Lab } from './lab.js';
import { isLive, open, status, stopShop, systemPath, test, violations } from './shop.js';

type Comparison = {
  store: string;
  rows: { result: number }[];
  overloaded: boolean;
  conclusion?: { statements: { claim: string }[] };
  error?: string;
};

/** The page waits for its turn while another test's lesson measures. */
const COMPARISON_MS_MAX = 120_000;
const QUESTIONS = { writes: ['locks', 'backoff'], outbox: ['polling'], ordering: ['consumers', 'retries'], duplicates: ['retention', 'timeout', 'storm'] };

/** A pause of the machine can spoil one measurement. If it spoils them all, the shop itself has become too slow. */
const MEASUREMENTS_MAX = 3;

/** Presses Measure until a measurement is not overloaded, and returns the API's result once the page shows its conclusion. */
async function measure(lab: Lab): Promise<Comparison> {
  test.slow();
  lab.watch.allow(/status of 429/);
  for (let number = 1; number <= MEASUREMENTS_MAX; number++) {
    const address = `${await systemPath(lab.page)}/comparisons/${number}`;
    const read = async (): Promise<Comparison> => (await lab.page.request.get(address)).json();
    await lab.at('comparison-measure').click();
    await expect.poll(read, { timeout: COMPARISON_MS_MAX }).toMatchObject({ finished: true });
    const result = await read();
    expect(result.error ?? null).toBeNull();
    if (result.overloaded) {
      await expect(lab.at('comparison-conclusion')).toContainText('no conclusion');
      continue;
    }
    await expect(lab.at('comparison-conclusion')).toContainText(result.conclusion!.statements[0]!.claim);
    return result;
  }
  throw new Error(`all ${MEASUREMENTS_MAX} measurements were overloaded`);
}

test.use({ viewport: { width: 1366, height: 650 }, contextOptions: { reducedMotion: 'reduce' } });

test.afterEach(({ page }) => stopShop(page));

test('a link opens its question and measures nothing', async ({ lab, page }) => {
  const calls: string[] = [];
  page.on('request', (request) => request.url().includes('/comparisons') && calls.push(request.url()));
  await open(lab, 'orders_per_s=0&compare=consumers&values=1,3&keep=handler_ms:20');
  await expect(lab.at('comparison-row')).toContainText(['Consumers: 1', 'Consumers: 3']);
  await expect(lab.at('comparison-keep-handler_ms')).toHaveValue('20');
  await lab.at('comparison-value-3').selectOption('5');
  await expect.poll(() => new URL(page.url()).searchParams.get('values')).toBe('1,3,5');
  await page.keyboard.press('Escape');
  await expect(page).not.toHaveURL(/compare=/);

  await lab.at('compare-polling').click();
  await expect(lab.at('comparison-dialog')).toContainText('How often should the relay poll?');
  await expect(page).toHaveURL(/compare=polling/);
  await expect(lab.at('comparison-measure')).toBeEnabled();
  for (const [card, names] of Object.entries(QUESTIONS)) {
    for (const name of names) await expect(lab.at(`card-${card}`).getByTestId(`compare-${name}`)).toBeAttached();
  }
  expect(calls).toEqual([]);
});

test('a bad link says what is allowed', async ({ lab }) => {
  for (const [query, allowed] of [['compare=pole', 'polling'], ['compare=consumers&values=1,9', '1 to 6']] as const) {
    await open(lab, `orders_per_s=0&${query}`);
    await expect(lab.at('comparison-fault')).toBeVisible();
    await expect(lab.at('comparison-fault')).toContainText(allowed);
  }
});

test('a measurement has the rows of the API, as Markdown and CSV too, and Watch takes a row to the shop', { tag: '@alone' }, async ({ lab, page, context }) => {
  await context.grantPermissions(['clipboard-read', 'clipboard-write']);
  await open(lab, 'orders_per_s=0&compare=consumers&values=1,2');
  const { rows } = await measure(lab);
  await expect(lab.at('comparison-conclusion')).toContainText('rose from');
  expect(rows).toMatchObject([{ value: 1, wrong_rows: 0 }, { value: 2, wrong_rows: 0 }]);
  const shown = await lab.at('comparison-row').locator('strong').allInnerTexts();
  rows.forEach(({ result }, index) => expect(Math.abs(parseFloat(shown[index]!) - result)).toBeLessThanOrEqual(0.5));
  await expect(lab.at('comparison-row')).toContainText([/idle consumers.*no wrong rows/, /idle consumers.*no wrong rows/]);
  expect(await violations(page)).toEqual([]);

  const [download] = await Promise.all([page.waitForEvent('download'), lab.at('comparison-csv').click()]);
  const lines = (await readFile(await download.path(), 'utf8')).trim().split('\r\n').map((line) => line.split(','));
  const column = (name: string): number[] => lines.slice(1).map((cells) => Number(cells[lines[0]!.indexOf(name)]));
  expect([column('value'), column('result')]).toEqual([[1, 2], rows.map((row) => row.result)]);

  await lab.at('comparison-copy').click();
  await expect(lab.at('comparison-copy')).toHaveText(/Copied/);
  const markdown = await page.evaluate(() => navigator.clipboard.readText());
  for (const part of [`| Consumers: 1 | ${shown[0]} |`, `| Consumers: 2 | ${shown[1]} |`, '`handler_ms=50`', 'SQLite']) expect(markdown).toContain(part);

  await lab.at('comparison-watch').last().click();
  await expect(lab.at('comparison-dialog')).toBeHidden();
  await expect.poll(async () => (await status(page)).traffic).toMatchObject({ consumers: 2, handler_ms: 50, orders_per_s: 60 });
  await page.goto(/\]\((http\S+)\)/.exec(markdown)![1]!);
  await isLive(page);
  await expect(lab.at('comparison-row')).toContainText(['Consumers: 1', 'Consumers: 2']);
});

test('Cancel ends a measurement, and the shop gets its traffic back', async ({ lab, page }) => {
  lab.watch.allow(/status of 429/);
  await open(lab, 'orders_per_s=5&compare=locks');
  await lab.at('comparison-measure').click();
  await expect(lab.at('traffic-rate')).toContainText('Compare runs', { timeout: COMPARISON_MS_MAX });
  await lab.at('comparison-cancel').click();
  await expect(lab.at('comparison-conclusion')).toContainText('Press Measure');
  await expect(lab.at('traffic-rate')).toHaveText('5 orders/s');
  const result = async (): Promise<Comparison> => (await page.request.get(`${await systemPath(page)}/comparisons/1`)).json();
  await expect.poll(result).toMatchObject({ finished: true, error: expect.any(String) });
});

test('a shop on SQLite can compare real row locks on PostgreSQL', { tag: '@alone' }, async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&compare=locks&values=optimistic,row-lock');
  await expect(lab.at('comparison-row').last()).toContainText('Whole-database lock');
  await lab.at('comparison-store').selectOption('postgres');
  expect((await measure(lab)).store).toBe('postgres');
  await expect(lab.at('comparison-row').locator('strong')).toHaveText([/\d/, /\d/, /\d/, /\d/]);
  await expect(lab.at('comparison-row').last()).toContainText('Row lock');
  expect((await status(page)).engine.store).toBe('sqlite');
});
