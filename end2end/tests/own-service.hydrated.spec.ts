// `interleave test` on a copy of the TypeScript example: the page of --ui, and the report of --html.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { AxeBuilder } from '@axe-core/playwright';
import { expect, test, type Page } from '@playwright/test';
import { parseDiagrams } from './mermaid.js';
import { pressShare, sharedMarkdown } from './share.js';

const EXAMPLES = fileURLToPath(new URL('../../examples', import.meta.url));
const PROGRAM = process.env.INTERLEAVE_BIN ?? 'INTERLEAVE_BIN is not set';
const ENGINE = ['--engine', `postgres=${process.env.INTERLEAVE_TEST_POSTGRES}`];
/** A search builds and starts the service first. */
const SEARCH = { timeout: 120_000 };

let folder: string;
let shop: string;
let child: ChildProcess | undefined;

test.beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'interleave-own-service-'));
  shop = join(folder, 'typescript');
  await cp(join(EXAMPLES, 'schema.sql'), join(folder, 'schema.sql'));
  await cp(join(EXAMPLES, 'typescript'), shop, { recursive: true, filter: (path) => !path.endsWith('node_modules') });
  await symlink(join(EXAMPLES, 'typescript/node_modules'), join(shop, 'node_modules'));
});

test.afterEach(async () => {
  if (child?.kill('SIGINT')) await once(child, 'exit');
  await rm(folder, { recursive: true, force: true });
});

async function open(page: Page, file: string): Promise<void> {
  const started = spawn(PROGRAM, ['test', file, '--ui', ...ENGINE], { cwd: shop, stdio: ['ignore', 'pipe', 'inherit'] });
  child = started;
  const [line] = (await once(createInterface({ input: started.stdout }), 'line')) as [string];
  await page.goto(line.slice(line.indexOf('http://')));
}

/** Presses a button, and waits for the run that it asks for. */
async function press(page: Page, testid: string): Promise<void> {
  const undo = page.getByTestId('test-undo');
  const choices = async (): Promise<string> => (await undo.getAttribute('data-command')) ?? 'none';
  const before = await choices();
  await page.getByTestId(testid).click();
  const isDone = async (): Promise<boolean> =>
    (await choices()) !== before && (await page.getByTestId('test-controls').getAttribute('aria-busy')) === 'false';
  await expect.poll(isDone, { intervals: [20] }).toBe(true);
}

async function expectAccessible(page: Page): Promise<void> {
  const { violations } = await new AxeBuilder({ page }).withTags(['wcag2a', 'wcag2aa', 'wcag21aa']).analyze();
  expect(violations).toEqual([]);
}

test('an oversell is found, stepped through, and gone once the fix is saved', async ({ page }) => {
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()));
  const verdict = page.getByTestId('test-verdict');
  const lanes = page.getByTestId('test-lanes');
  await open(page, 'oversell.toml');
  await expect(verdict).toHaveAttribute('data-verdict', 'broken', SEARCH);
  await expect(lanes.getByRole('columnheader')).toHaveText(['Step', 'buyer-1', 'buyer-2']);
  await expect(page.getByTestId('test-ending')).toContainText('order-1');
  await expect(verdict.getByRole('heading')).toHaveText('Broken: the lamp is sold once');
  await expect(verdict.getByTestId('verdict-values')).toHaveText('count(*) is 2, expected 1 (check-then-act)');
  expect(await sharedMarkdown(page)).toMatch(/^## Broken: the lamp is sold once\n[^]*\*\*Fix:\*\* Lock the row/);
  await expect(await pressShare(page, 'image')).toHaveText('Image copied.');

  await page.getByTestId('test-manual').click();
  await expect(page.getByTestId('test-step-1')).toBeEnabled(SEARCH);
  await press(page, 'test-step-1');
  await expect(lanes).toContainText('POST /orders');
  await expect(page.getByTestId('test-step-1')).toBeFocused();
  await press(page, 'test-undo');
  await expect(lanes).toHaveCount(0);
  while (await page.getByTestId('test-follow').isEnabled()) await press(page, 'test-follow');
  await expect(verdict).toHaveAttribute('data-verdict', 'broken');
  expect(await sharedMarkdown(page)).toMatch(/^## Broken: the lamp is sold once\n/);
  expect(errors).toEqual([]);
  await expectAccessible(page);

  const handlers = join(shop, 'src/shop.ts');
  const read = 'select amount from stock where product = $1';
  await writeFile(handlers, (await readFile(handlers, 'utf8')).replace(read, `${read} for update`));
  await expect(verdict).toHaveAttribute('data-verdict', 'holds', SEARCH);
  await expect(verdict).toContainText('up to 2 preemptions');
});

test('the HTML, JUnit and Markdown reports show the counterexample', async ({ page }) => {
  const flags = ['test', 'oversell.toml', '--html', 'report.html', '--junit', 'report.xml', '--markdown', 'report.md', ...ENGINE];
  const { status, stdout } = spawnSync(PROGRAM, flags, { cwd: shop, encoding: 'utf8', ...SEARCH });
  expect([status, stdout.split(':')[0]]).toEqual([1, 'broken']);
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.goto(pathToFileURL(join(shop, 'report.html')).href);
  await expect(page.getByTestId('test-lanes')).toContainText('POST /orders');
  await expect(page.locator('script')).toHaveCount(1);
  await expectAccessible(page);
  const markdown = await sharedMarkdown(page);
  await parseDiagrams(markdown);
  const withFile = markdown.replace('\n', ' (oversell.toml)\n');
  expect(await readFile(join(shop, 'report.md'), 'utf8')).toBe(`<!-- interleave test -->\n\n${withFile}`);
  await expect(await pressShare(page, 'image')).toHaveText('Image copied.');
  const failure = await page.evaluate(
    (xml) => new DOMParser().parseFromString(xml, 'text/xml').querySelector('testcase > failure')?.textContent,
    await readFile(join(shop, 'report.xml'), 'utf8'),
  );
  expect(failure).toBe(stdout);
});
