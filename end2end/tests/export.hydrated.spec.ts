// A run as files to take along.
import { readFile } from 'node:fs/promises';
import { expect, test } from './lab.js';
import { parseDiagrams } from './mermaid.js';
import { sharedMarkdown, sharedSvg } from './share.js';
import { WORDING } from './wording.js';

test('a run is saved as one file that shows verdict, picture and SQL without a server', async ({ lab, context }) => {
  await lab.breaks();
  await lab.open(`/runs/${lab.runId()}?section=save`);
  const waiting = lab.page.waitForEvent('download');
  await lab.at('export').click();
  const download = await waiting;
  expect(download.suggestedFilename()).toMatch(/^interleave-.*\.html$/);
  const html = await readFile(await download.path(), 'utf8');
  const page = await context.newPage();
  await context.setOffline(true);
  await page.setContent(html);
  await expect(page.getByRole('img', { name: 'Broken: No lost update' })).toBeVisible();
  await expect(page.getByRole('img')).toContainText('Optimistic locking.');
  await expect(page.locator('pre').filter({ hasText: 'update stock set quantity' }).first()).toBeVisible();
  await page.locator('.judgements a').first().click();
  await expect(page.locator('li:target')).toHaveCount(1);
});

test('a run is saved as steps for the shells of its own database', async ({ lab }) => {
  await lab.breaks();
  await lab.open(`/runs/${lab.runId()}?section=save`);
  const waiting = lab.page.waitForEvent('download');
  await expect(lab.at('export-steps')).toHaveText(WORDING.sqliteSteps);
  await lab.at('export-steps').click();
  const steps = await readFile(await (await waiting).path(), 'utf8');
  expect(steps).toMatch(/-- Step 3 in buyer-1: buyer-1 reads/);
});

test("every lab's example has one picture for its image and its export, and Markdown that Mermaid accepts", async ({ lab, request }) => {
  test.slow();
  const { scenarios } = await (await request.get('/api/v1/catalog')).json();
  expect(scenarios.length).toBeGreaterThan(0);
  for (const { name, classic, cure } of scenarios) {
    for (const strategy of [classic.strategy, cure]) {
      await test.step(`${name} under ${strategy}`, async () => {
        const started = await request.post('/api/v1/runs', { data: { ...classic, strategy, pace: 'instant' } });
        await lab.open(`/runs/${(await started.json()).id}`);
        const run = await lab.ends();
        await expect(lab.at('story').locator('.happened')).toBeAttached();
        const markdown = await sharedMarkdown(lab.page);
        expect(markdown).toMatch(strategy === cure ? /^## Every invariant holds\n/ : /^## Broken: [^]*Cause[^]*Fix/);
        await parseDiagrams(markdown);
        const html = await (await request.get(`/api/v1/runs/${run.id}/export?as=html`)).text();
        expect(texts(html)).toEqual(texts(await sharedSvg(lab.page)));
      });
    }
  }
});

/** The lines of text in a document's picture. */
function texts(document: string): string[] {
  const lines = document.match(/<text\b.*?<\/text>/g) ?? [];
  expect(lines.length).toBeGreaterThan(0);
  return lines;
}

test('whoever asks for steps that nobody can type reads why, and is led back', async ({ lab }) => {
  lab.watch.allow(/409/);
  await lab.breaks();
  const id = lab.runId();
  await lab.page.goto(new URL(`/api/v1/runs/${id}/export?as=psql`, lab.page.url()).href);
  await expect(lab.page.getByRole('heading', { name: WORDING.noSteps })).toBeVisible();
  await expect(lab.page.getByRole('link', { name: WORDING.backToRun })).toHaveAttribute('href', `/runs/${id}`);
});

test('paper says what was run, and has the answers of a lesson to choose from', async ({ lab }) => {
  await lab.breaks();
  await expect(lab.page.locator('.on-paper')).toBeHidden();
  await lab.page.emulateMedia({ media: 'print' });
  await expect(lab.page.locator('.on-paper')).toContainText('Seed: ');
  await expect(lab.page.locator('.on-paper')).toBeVisible();
  await lab.open('/lessons/lost-update');
  await expect(lab.page.locator('.answers .button').first()).toBeVisible();
});
