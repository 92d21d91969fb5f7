// A server without --engine starts the installed PostgreSQL for the first page that needs it, and the page shows the wait.
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test as base, type Page } from '@playwright/test';
import { workbench } from './lab.js';
import { Server } from './server.js';
import { isLive } from './shop.js';

/** A server whose `initdb` waits for the test. `finishStart` expects the notice, and then lets it run or fail. */
type Held = { url: string; finishStart: (outcome: 'run' | 'fail') => Promise<void> };

const FINDER: string = fileURLToPath(new URL('../../crates/test-support/throwaway-postgres.sh', import.meta.url));

const test = base.extend<{ held: Held }>({
  held: async ({ page }, use) => {
    const installed = execFileSync(FINDER, ['--find'], { encoding: 'utf8' }).trim();
    const folder = mkdtempSync(join(tmpdir(), 'interleave-programs-'));
    chmodSync(folder, 0o755);
    for (const name of ['pg_ctl', 'postgres']) symlinkSync(join(installed, name), join(folder, name));
    const wait = `until [ -e run ]; do [ -e initdb ] && [ ! -e fail ] || exit 1; sleep 0.1; done`;
    writeFileSync(join(folder, 'initdb'), `#!/bin/sh\ncd '${folder}'\n${wait}\nexec '${installed}/initdb' "$@"\n`, { mode: 0o755 });
    const server = await Server.plain([], { PG_BIN: folder });
    const finishStart: Held['finishStart'] = async (outcome) => {
      await expect(page.getByTestId('postgres-starting')).toContainText('Starting PostgreSQL');
      await expect(page.getByTestId('postgres-starting')).toBeInViewport();
      writeFileSync(join(folder, outcome), '');
      await page.getByTestId('postgres-starting').waitFor({ state: 'detached' });
    };
    await use({ url: server.url, finishStart });
    await server.stop();
    rmSync(folder, { recursive: true });
  },
});

async function open(page: Page, url: string): Promise<void> {
  await page.goto(url);
  await expect(page.locator('body')).toHaveAttribute('data-hydrated', 'true');
}

test('the dashboard waits for PostgreSQL, and then runs on it', async ({ page, held }) => {
  await open(page, `${held.url}/dashboard?store=postgres&orders_per_s=0`);
  await held.finishStart('run');
  await isLive(page);
  await expect(page.getByTestId('dashboard')).toContainText(/PostgreSQL \d/);
});

test('a lab waits for PostgreSQL, and then locks a row', async ({ page, held }) => {
  await open(page, held.url + workbench({ strategy: 'row-lock', 'engine.store': 'postgres' }));
  await page.getByTestId('run').click();
  await held.finishStart('run');
  await expect(page.getByTestId('judgement-no-lost-update')).toHaveAttribute('data-ruling', 'holds');
});

test('a failed start ends the wait with a message', async ({ page, held }) => {
  await open(page, `${held.url}/dashboard?store=postgres`);
  await held.finishStart('fail');
  await expect(page.getByTestId('system-gone')).toContainText('did not start');
});
