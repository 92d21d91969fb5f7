// The layout of a lab: what a first-time user sees, and how the rest is reached.
import { AxeBuilder } from '@axe-core/playwright';
import type { Page } from '@playwright/test';
import { CLASSIC_ADDRESS, expect, test, type Lab } from './lab.js';

const LABS = ['concurrency', 'messages', 'duplicates', 'outbox', 'whole'];
const WORDS_IN_VIEW_MAX = 150;
const CONTROLS_IN_VIEW_MAX = 15;
const WORDS_MAX = 400;

type Counts = { wordsInView: number; controlsInView: number; words: number; controls: number };

/** Counts the visible words and controls of the whole document, with its header. A timeline's labels are not counted. */
function count(page: Page): Promise<Counts> {
  return page.evaluate(() => {
    const isShown = (element: Element): boolean => {
      for (let at: Element | null = element; at; at = at.parentElement) {
        if (getComputedStyle(at).clipPath === 'inset(50%)') return false;
      }
      return !element.closest('.run-timeline') && element.checkVisibility({ visibilityProperty: true });
    };
    const isInView = (box: DOMRect): boolean => box.width > 0 && box.bottom > 0 && box.top < innerHeight;
    const counts = { wordsInView: 0, controlsInView: 0, words: 0, controls: 0 };
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    for (let node = texts.nextNode(); node; node = texts.nextNode()) {
      if (!isShown(node.parentElement!)) continue;
      for (const word of node.textContent!.matchAll(/\S*[\p{L}\d]\S*/gu)) {
        const range = new Range();
        range.setStart(node, word.index);
        range.setEnd(node, word.index + word[0].length);
        counts.words += 1;
        if (isInView(range.getBoundingClientRect())) counts.wordsInView += 1;
      }
    }
    for (const control of document.querySelectorAll('a[href], button, input, select, textarea, summary')) {
      if (!isShown(control)) continue;
      counts.controls += 1;
      if (isInView(control.getBoundingClientRect())) counts.controlsInView += 1;
    }
    return counts;
  });
}

/** Starts a lab's classic failure, and waits for the lab's page. */
async function start(lab: Lab, name: string, isManual: boolean): Promise<void> {
  await lab.open('/labs');
  const link = lab.breakLink(name);
  if (isManual) {
    await link.evaluate((it: HTMLAnchorElement) => void (it.search = it.search.replace(/schedule=\w+(&choices=[^&]*)?/, 'schedule=by-hand')));
  }
  await link.click();
  await expect(lab.page).toHaveURL(/run=/);
  await lab.isAwake();
}

/** Lets the run on the screen finish at full speed, and waits for its explanation. */
async function finish(lab: Lab): Promise<void> {
  await expect(async () => {
    if (await lab.at('pace-instant').isVisible()) await lab.at('pace-instant').click({ timeout: 1000 });
    await expect(lab.state).toHaveAttribute('data-run-state', 'finished', { timeout: 1000 });
  }).toPass();
  await lab.ends();
  await expect(lab.at('headline')).not.toBeEmpty();
}

async function breakIt(lab: Lab, name: string): Promise<void> {
  await start(lab, name, false);
  await finish(lab);
  await lab.page.mouse.move(0, 0);
}

for (const name of LABS) {
  test(`after Break it, ${name} shows the result, the timeline, the SQL and a fix that works`, async ({ lab }) => {
    await breakIt(lab, name);
    for (const part of ['outcome-title', 'headline', 'run-timeline', 'key-sql', 'share', 'try-next']) await expect(lab.at(part), part).toBeInViewport();
    await expect(lab.at('outcome-title')).toHaveText(/^Broken: /);
    await expect(lab.at('key-sql')).toContainText(/select|insert|update/);
    await expect(lab.at('try-next')).toContainText('Apply the fix');
    await expect(lab.at('earlier-run')).toHaveCount(0);

    const counts = await count(lab.page);
    console.log(`${name}: ${JSON.stringify(counts)}`);
    expect.soft(counts.wordsInView).toBeLessThanOrEqual(WORDS_IN_VIEW_MAX);
    expect.soft(counts.controlsInView).toBeLessThanOrEqual(CONTROLS_IN_VIEW_MAX);
    expect.soft(counts.words).toBeLessThanOrEqual(WORDS_MAX);

    const broken = lab.runId();
    await lab.at('try-next').click();
    await expect.poll(() => lab.runId()).not.toBe(broken);
    await finish(lab);
    await expect(lab.page.locator('#outcome')).toHaveAttribute('data-ruling', 'holds');
  });
}

test('the timeline stays while the steps are open, and Causes and effects opens them', async ({ lab }) => {
  await lab.open('/labs/duplicates?pace=instant');
  await lab.run();
  await lab.chips.first().click();
  await expect(lab.at('inspector')).toBeHidden();
  await lab.page.getByRole('button', { name: 'Causes and effects' }).click();
  await expect(lab.at('inspector')).toBeInViewport();
  await expect(lab.at('run-timeline')).toHaveCount(1);
  await expect(lab.at('run-timeline')).toBeVisible();
});

test('the headline counts the buyers who gave up, although every invariant holds', async ({ lab }) => {
  await lab.open(`${CLASSIC_ADDRESS.replace('unprotected', 'optimistic')}&retry.attempts_max=1`);
  await lab.run();
  await expect(lab.page.locator('#outcome')).toHaveAttribute('data-ruling', 'holds');
  await expect(lab.at('outcome-values')).toContainText('1 of 2 buyers gave up');
});

test('every section is one click away, and the inspector opens beside the entries', async ({ lab }) => {
  await breakIt(lab, 'concurrency');
  const sections = {
    explanation: 'story', checks: 'verdict', metrics: 'price', tables: 'tables', 'crash-points': 'try-crashes',
    interleavings: 'try-orders', strategy: 'promises', save: 'export', steps: 'entries',
  };
  for (const [section, content] of Object.entries(sections)) {
    await expect(lab.at(content), section).toBeHidden();
    await lab.at(`section-${section}`).click();
    await expect(lab.at(content), section).toBeVisible();
  }
  await lab.rows.nth(4).click();
  await expect(lab.at('inspector')).toBeVisible();
  const [entries, inspector] = [(await lab.at('entries').boundingBox())!, (await lab.at('inspector').boundingBox())!];
  expect(inspector.x).toBeGreaterThan(entries.x + entries.width);
  expect(inspector.y).toBeLessThan(entries.y);

  await lab.at('section-strategy').click();
  const tested = lab.at('promises').locator('.how-tested').first();
  await expect(tested).toBeHidden();
  await lab.at('how-tested').click();
  await expect(tested).toBeVisible();
});

test('detail=all opens every group and tab, also after Break it and a reload', async ({ lab, page }) => {
  await lab.breaks();
  await expect(lab.at('verdict'), 'a run from the form opens its checks').toBeVisible();
  for (const part of ['price', 'knob-think_ms']) await expect(lab.at(part), part).toBeHidden();

  await lab.open('/labs/concurrency?detail=all');
  await lab.at('break-it').click();
  await finish(lab);
  await page.reload();
  await lab.isAwake();
  await expect(page.locator('.workbench :is(.group-toggle, .section-tab)[aria-expanded="false"]')).toHaveCount(0);
  const parts = ['story', 'verdict', 'price', 'tables', 'try-crashes', 'try-orders', 'promises', 'entries', 'stage', 'knob-think_ms', 'crash'];
  for (const part of parts) await expect(lab.at(part), part).toBeVisible();
  await expect(lab.at('fault-detail')).toHaveCount(0);
  await lab.at('section-metrics').click();
  await expect(lab.at('price')).toBeHidden();
  await expect(lab.at('verdict')).toBeVisible();
});

test('a result is marked as the earlier one while the form has other settings', async ({ lab, page }) => {
  await lab.breaks();
  await expect(lab.at('earlier-run')).toHaveCount(0);
  await lab.at('strategy').selectOption('optimistic');
  await expect(page.locator('#outcome').getByTestId('earlier-run')).toBeVisible();
  await lab.at('strategy').selectOption('unprotected');
  await lab.at('pace').selectOption('brisk');
  await expect(lab.at('earlier-run'), 'the pace changes no result').toHaveCount(0);
  await lab.at('knob-buyers').fill('3');
  await expect(lab.at('earlier-run')).toBeVisible();
  await lab.run();
  await expect(lab.at('earlier-run')).toHaveCount(0);
});

for (const name of ['duplicates', 'outbox']) {
  test(`Apply the fix replays the manual steps of ${name}`, async ({ lab }) => {
    await start(lab, name, true);
    await lab.at('hand-resume').click();
    await finish(lab);
    const [first] = (await lab.api.journal(lab.runId())).filter((entry) => entry.step);
    const manual = lab.runId();
    await lab.at('try-next').click();
    await expect.poll(() => lab.runId()).not.toBe(manual);
    await expect(lab.at('schedule')).toHaveValue('recorded');
    await expect(lab.at('choices')).toHaveValue(new RegExp(`^${first!.actor}/${first!.step}`));
    await finish(lab);
    await expect(lab.page.locator('#outcome')).toHaveAttribute('data-ruling', 'holds');
  });
}

test('a group of settings opens on request, for the address, and for an error', async ({ lab }) => {
  await lab.open('/labs/concurrency?crashes=5');
  await expect(lab.at('knob-buyers')).toBeVisible();
  await expect(lab.at('knob-crashes')).toBeVisible();
  await lab.at('group-workload').click();
  await lab.at('knob-think_ms').fill('999999');
  await lab.at('group-workload').click();
  await expect(lab.at('fault-workload.think_ms')).toBeVisible();
  await lab.at('knob-think_ms').fill('5');
  await expect(lab.at('knob-think_ms'), 'a field does not disappear while it is edited').toBeVisible();
});

test('every strategy has a family, and no two fields share a name', async ({ lab }) => {
  const { scenarios, strategies } = await lab.api.catalog();
  for (const scenario of scenarios) {
    await lab.open(`/labs/${scenario.lab}?scenario=${scenario.name}&detail=all`);
    await expect(lab.at('strategy').locator('optgroup[label="Other"]')).toHaveCount(0);
    for (const { name } of strategies.filter((card) => card.scenarios.includes(scenario.name))) {
      await lab.at('strategy').selectOption(name);
      const labels = await lab.page.locator('.controls .field label').allTextContents();
      expect(labels, `${scenario.name}, ${name}`).toEqual([...new Set(labels)]);
    }
  }
  await lab.open('/labs/concurrency');
  await expect(lab.at('strategy').locator('optgroup[label="Optimistic locking"] [value="optimistic"]')).toHaveCount(1);
});

test('a fault is picked from the steps of a run, and removed again', async ({ lab }) => {
  await lab.open('/labs/outbox?schedule=seeded&pace=instant');
  await lab.run();
  await lab.rules('no-event-lost', 'holds');
  await lab.at('group-faults').click();
  await lab.at('pick-fault').selectOption('crash');
  await lab.at('pick-place').selectOption('service-1/publish#1');
  await lab.at('add-fault').click();
  await expect(lab.at('chosen-faults')).toContainText('service-1/publish#1');
  await lab.run();
  await lab.rules('no-event-lost', 'broken');

  await lab.at('faults-as-text').click();
  await expect(lab.at('crash')).toBeVisible();
  await lab.at('chosen-faults').getByRole('button').click();
  await expect(lab.at('crash')).toHaveValue('');
});

test('the address opens a section', async ({ lab }) => {
  await lab.open('/labs/concurrency?section=interleavings');
  await lab.at('try-orders').click();
  await expect(lab.at('orders')).toBeVisible();
});

test('a lab without designs tests the crash points of the chosen strategy', async ({ lab }) => {
  await lab.open('/labs/messages?section=crash-points');
  await lab.at('try-crashes').click();
  await expect(lab.at('matrix-sums').getByRole('listitem')).toHaveCount(1);
  await expect(lab.at('matrix')).toContainText('consumer-1');
});

test('the outbox of a live run fills and drains, and the run ends on its metrics', async ({ lab }) => {
  // The broker is down while most orders are placed.
  await lab.open('/labs/outbox?strategy=outbox-polling&schedule=live&pace=brisk&services=2&orders=6&outage_ms=600&mark_together=1');
  await lab.at('run').click();
  await expect(lab.at('outbox-summary')).toContainText(/^[56] rows wait/);
  await finish(lab);
  await expect(lab.at('outbox-summary')).toHaveText('All rows are published: 6 of 6.');
  await lab.rules('outbox-drained', 'holds');
  await expect(lab.at('price-operations')).toBeVisible();
});

test('axe finds nothing in a lab, closed and open, wide and narrow', async ({ lab }) => {
  await lab.page.emulateMedia({ reducedMotion: 'reduce' });
  await breakIt(lab, 'outbox');
  const audit = async (): Promise<void> => {
    const tags = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'];
    const { violations } = await new AxeBuilder({ page: lab.page }).withTags(tags).analyze();
    expect.soft(violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`)).toEqual([]);
    expect.soft(await lab.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth)).toBe(true);
  };
  await audit();
  // In a lower window the run bar covers a part of some field, which axe reports as a small target.
  await lab.page.setViewportSize({ width: 1440, height: 1600 });
  await lab.at('settings').click();
  await lab.at('section-explanation').click();
  await lab.page.emulateMedia({ colorScheme: 'dark' });
  await audit();
  await lab.page.setViewportSize({ width: 390, height: 844 });
  await lab.at('settings').click();
  await audit();
});

test('Share and Step manually stand beside the result, and Crash points in the row of tabs', async ({ lab, page }) => {
  await page.setViewportSize({ width: 1366, height: 650 });
  await lab.open('/labs/outbox');
  await lab.another(() => lab.at('break-it').click());
  for (const button of ['share', 'take-over']) await expect(lab.at(button), button).toBeInViewport({ ratio: 1 });
  await page.reload();
  await lab.isAwake();
  for (const button of ['share', 'take-over']) await expect(lab.at(button), button).toBeInViewport({ ratio: 1 });
  const top = async (tab: string): Promise<number> => (await lab.at(`section-${tab}`).boundingBox())!.y;
  await expect.poll(async () => (await top('crash-points')) - (await top('checks'))).toBe(0);
  await lab.at('section-crash-points').click();
  await expect(page.getByRole('button', { name: 'Try every crash point' })).toBeInViewport();
  await lab.at('section-save').click();
  await lab.at('run-link').click();
  await page.waitForURL(/\/runs\//);
  await expect(lab.at('run-timeline')).toBeInViewport({ ratio: 0.9 });
});
