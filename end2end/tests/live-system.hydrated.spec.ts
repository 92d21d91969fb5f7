// The live page of `interleave test --ui`, on a copy of examples/events.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { AxeBuilder } from '@axe-core/playwright';
import { expect, test, type Page, type WebSocketRoute } from '@playwright/test';

const EXAMPLE = fileURLToPath(new URL('../../examples/events', import.meta.url));
const PROGRAM = process.env.INTERLEAVE_BIN ?? 'INTERLEAVE_BIN is not set';
const ENGINE = ['--engine', `postgres=${process.env.INTERLEAVE_TEST_POSTGRES}`];
/** A start builds the example, and starts its five processes. */
const START = { timeout: 120_000 };
/** A search that holds restarts a process for each of its crashes. */
const SEARCH = { timeout: 600_000 };
const LIMIT = ['--max-time', String(SEARCH.timeout / 1000)];

let folder: string;
let child: ChildProcess | undefined;

test.beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'interleave-live-system-'));
  await cp(EXAMPLE, folder, { recursive: true, filter: (path) => !['node_modules', 'dist'].includes(basename(path)) });
  await symlink(join(EXAMPLE, 'node_modules'), join(folder, 'node_modules'));
});

test.afterEach(async () => {
  if (child?.kill('SIGINT')) await once(child, 'exit');
  await rm(folder, { recursive: true, force: true });
});

async function open(page: Page, file: string): Promise<void> {
  const started = spawn(PROGRAM, ['test', file, '--ui', ...LIMIT, ...ENGINE], { cwd: folder, stdio: ['ignore', 'pipe', 'ignore'] });
  child = started;
  const [line] = (await once(createInterface({ input: started.stdout }), 'line')) as [string];
  await page.goto(line.slice(line.indexOf('http://')));
}

async function expectAccessible(page: Page): Promise<void> {
  const { violations } = await new AxeBuilder({ page }).withTags(['wcag2a', 'wcag2aa', 'wcag21aa']).analyze();
  expect(violations).toEqual([]);
}

test('a trigger charges twice, a bad save shows its output, and the fix holds in the same run', async ({ page }) => {
  test.setTimeout(2 * SEARCH.timeout);
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()));
  const sockets: WebSocketRoute[] = [];
  await page.routeWebSocket(/socket$/, (socket) => {
    socket.connectToServer();
    sockets.push(socket);
  });
  const verdict = page.getByTestId('test-verdict');
  const before = page.getByTestId('test-card-before');
  const now = page.getByTestId('test-card-now');
  const billing = page.getByTestId('node-billing');
  await page.setViewportSize({ width: 1440, height: 800 });
  await open(page, 'double-charge.toml');
  await expect(verdict).toHaveAttribute('data-verdict', 'broken', START);
  await expect(page.getByTestId('timeline-value')).toHaveText(['0', '49', '98']);
  const charges = page.getByTestId('timeline-step').filter({ hasText: /charged\s\+49/ });
  await expect(charges).toHaveCount(2);
  for (const part of [verdict, charges.first(), charges.last()]) await expect(part).toBeInViewport({ ratio: 1 });
  await charges.first().click();
  await expect(page.getByTestId('timeline-details').filter({ visible: true })).toContainText('charged 0 → 49');
  await page.getByText('Show the recipe').click();
  await expect(page.getByText('inbox/queries.sql')).toBeVisible();
  await expect(page.getByTestId('test-flow').getByRole('heading', { level: 3 })).toHaveText([
    'clients',
    'service',
    'table outbox',
    'relay',
    'topic orders',
    'billing ×2',
    'view',
  ]);

  await page.getByTestId('trigger-duplicate').click();
  await expect(now).toHaveAttribute('data-outcome', 'broken', START);
  await expect(now).toContainText('charged is 98');
  await expect(billing).toContainText('1 redelivery');
  await expect(billing).not.toContainText('dropped');
  await page.getByTestId('trigger-crash').click();
  await expectAccessible(page);
  await page.keyboard.press('Escape');

  await sockets[0]?.close();
  await expect.poll(() => sockets.length).toBe(2);
  await expect(page.locator('#offline')).toBeHidden();

  const source = join(folder, 'src/shop/billing.ts');
  await writeFile(source, 'const = "<img src=x>";\n');
  await expect(verdict).toHaveAttribute('data-verdict', 'error', START);
  await expect(verdict).toContainText('<img src=x>');

  await writeFile(source, await readFile(join(folder, 'src/solution/billing.ts'), 'utf8'));
  await expect(now).toHaveAttribute('data-outcome', 'intact', SEARCH);
  expect(await verdict.getAttribute('data-verdict'), 'no run is green before the search holds').toBe('holds');
  await expect(before).toHaveAttribute('data-outcome', 'broken');
  await expect(billing).toContainText('1 duplicate dropped');

  await page.emulateMedia({ colorScheme: 'dark' });
  await page.setViewportSize({ width: 390, height: 844 });
  await expectAccessible(page);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
  expect(errors).toEqual([]);
});
