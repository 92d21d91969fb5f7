// The dashboard's result card: a trigger's real rows, off beside on, and one press to fix and repeat.
import { AxeBuilder } from '@axe-core/playwright';
import type { Locator } from '@playwright/test';
import { expect, test, type Lab } from './lab.js';

type Row = Record<string, string | number | null>;
type Result = { orders: number[]; rows: Record<string, Row[]> };

async function open(lab: Lab, query: string): Promise<void> {
  await lab.open(`/dashboard?${query}`);
  await expect(lab.at('dashboard')).toHaveAttribute('data-phase', 'live');
}

async function systemPath(lab: Lab): Promise<string> {
  return `/api/v1/systems/${await lab.at('dashboard').getAttribute('data-system')}`;
}

/** Waits for the outcome on one side of the card, and returns the API's result for the latest trigger. */
async function outcome(lab: Lab, side: 'off' | 'on', expected: string): Promise<Result> {
  await expect(lab.at(`result-${side}`)).toHaveAttribute('data-outcome', expected);
  await expect(lab.at('result')).toHaveAttribute('data-settled', 'true');
  const action = await lab.at('result').getAttribute('data-action');
  return (await lab.page.request.get(`${await systemPath(lab)}/actions/${action}`)).json();
}

function rowsOf(lab: Lab, side: 'off' | 'on', table: string): Locator {
  return lab.at(`result-${side}`).locator(`[data-table="${table}"]`);
}

test.beforeEach(({ page }) => page.emulateMedia({ reducedMotion: 'reduce' }));

test.afterEach(async ({ lab }) => {
  await lab.page.request.delete(await systemPath(lab));
});

test('three keys ship an order twice, fix it and repeat, within the first screen of a laptop', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 1366, height: 650 });
  await open(lab, 'orders_per_s=5');
  await lab.page.keyboard.press('i');
  await lab.page.keyboard.press('3');
  const off = await outcome(lab, 'off', 'broken');
  const shipments: RegExp[] = off.rows.shipments!.map((row) => new RegExp(`id ${row.id} order_id ${off.orders[0]}`));
  expect(shipments).toHaveLength(2);
  await expect(rowsOf(lab, 'off', 'shipments')).toHaveText(shipments);

  await expect(lab.at('stage-verdict')).toHaveText(`Order ${off.orders[0]} shipped twice.`);
  await lab.page.keyboard.press('f');
  const on = await outcome(lab, 'on', 'intact');
  await expect(rowsOf(lab, 'on', 'shipments')).toHaveText([new RegExp(`order_id ${on.orders[0]}`)]);
  await expect(lab.at('protection-dedup')).toBeChecked();
  await expect(lab.at('integrity').locator('.dash-integrity')).toHaveClass(/is-clean/);
  await expect(lab.at('anomalies-double_shipments')).toHaveAttribute('data-count', '1');
  for (const testid of ['trigger-duplicate', 'protection-dedup', 'damage-duplicates', 'stage', 'result-next']) {
    await expect(lab.at(testid)).toBeInViewport({ ratio: 1 });
  }

  await lab.page.reload();
  await expect(rowsOf(lab, 'off', 'shipments')).toHaveText(shipments);
  await lab.at('table-shipments').click();
  const rows = lab.at('rows-dialog').locator('tbody tr');
  await expect(rows).toHaveCount(2);
  await expect(rows.first()).toHaveAttribute('data-wrong', 'double_shipments');
  await lab.at('rows-wrong').uncheck();
  await lab.at('rows-order').fill(String(on.orders[0]));
  await expect(rows).toHaveCount(1);
  await expect(rows).not.toHaveAttribute('data-wrong');
});

test('the verdict and the stage fit one screen of a phone, and the result passes axe', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 390, height: 844 });
  await open(lab, 'orders_per_s=0');
  await lab.at('protection-dedup').click();
  await lab.at('trigger-duplicate').click();
  await outcome(lab, 'off', 'broken');
  await lab.at('result-next').click();
  await outcome(lab, 'on', 'intact');
  for (const testid of ['stage', 'stage-verdict', 'result-next']) {
    await expect(lab.at(testid)).toBeInViewport({ ratio: 1 });
  }
  const found = await new AxeBuilder({ page: lab.page }).withTags(['wcag2a', 'wcag2aa', 'wcag21aa', 'wcag22aa']).analyze();
  expect(found.violations).toEqual([]);
  await lab.at('result-why').click();
  await expect(lab.at('why-dialog').locator('tr[data-wrong]')).toHaveCount(2);
  await expect(lab.at('why-dialog').getByTestId('timeline-anomaly')).toBeVisible();
});

test('a dead letter can be opened and redriven', async ({ lab }) => {
  await open(lab, 'orders_per_s=0');
  await lab.at('more-triggers').click();
  await lab.at('trigger-poison').click();
  const poison = await outcome(lab, 'off', 'waiting');
  await lab.at('table-dead_letters').click();
  await expect(lab.at('rows-dialog').locator('tbody tr')).toContainText([`order-${poison.orders[0]}.3`]);
  await lab.at('rows-redrive').click();
  expect((await outcome(lab, 'on', 'intact')).orders).toEqual(poison.orders);
  await expect(rowsOf(lab, 'on', 'shipments')).toHaveCount(1);
});

test('the audit lists a product once, and holds its rows under the pointer', async ({ lab }) => {
  await open(lab, 'orders_per_s=0&stock=none&dedup=none');
  await lab.at('trigger-burst').click();
  await outcome(lab, 'off', 'broken');
  await expect(lab.at('anomalies-oversold')).toHaveAttribute('data-count', '6');
  await expect(lab.at('why')).toHaveCount(1);
  await expect(lab.at('problems')).toContainText('Oversold: 6.');
  await lab.at('why').hover();
  await lab.page.keyboard.press('3');
  await expect(lab.at('anomalies-double_shipments')).toHaveAttribute('data-count', '1');
  await expect(lab.at('why')).toHaveCount(1);
  await lab.at('result').hover();
  await expect(lab.at('why')).toHaveCount(2);
});
