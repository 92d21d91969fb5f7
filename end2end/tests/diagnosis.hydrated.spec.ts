// The incidents: a ticket, the rows that tell its causes apart, and the fix that the tables accept.
import type { Locator, Page } from '@playwright/test';
import { AxeBuilder } from '@axe-core/playwright';

import { ANSWERS, answerTo, HEALTHY } from './incident-answers.js';
import { CASES, INCIDENTS } from './inventory.js';
import { expect as expectSoon, test } from './lab.js';

test.use({ contextOptions: { reducedMotion: 'reduce' } });
test.describe.configure({ timeout: 180_000 });
/** The first learner waits for a shop's run. */
const expect = expectSoon.configure({ timeout: 60_000 });

type Row = Record<string, string | number>;
type CaseFile = {
  ticket: { order_id: number; product: string; on_shelf: number };
  tables: Record<'orders' | 'shipments' | 'order_view' | 'stock' | 'dead_letters', Row[]>;
};

function signsOf({ ticket, tables }: CaseFile, id: number): typeof HEALTHY {
  const own = (rows: Row[]): Row[] => rows.filter((row) => row.order_id === id);
  const key = tables.orders.find((order) => order.id === id)!.request_key;
  return {
    ordersWithKey: tables.orders.filter((order) => order.request_key === key).length,
    parcels: own(tables.shipments).length,
    shown: String(own(tables.order_view)[0]?.status),
    deadLetters: own(tables.dead_letters).length,
    surplus: Number(tables.stock.find((row) => row.product === ticket.product)!.amount) - ticket.on_shelf,
  };
}

const choice = (page: Page, fix: string): Locator => page.locator(`[data-fix="${fix}"]`);

async function deploy(page: Page, fix: string, helps: boolean): Promise<void> {
  await choice(page, fix).click();
  await expect(choice(page, fix)).toHaveAttribute('data-helped', String(helps));
  await expect(page.getByTestId('incident-verdict')).toHaveAttribute('data-solved', String(helps));
}

test('a learner finds two orders with one key, and solves the incident at the second try', async ({ lab, page }) => {
  await lab.open('/incidents/two-parcels?case=1');
  await expect(lab.at('incident-ticket')).toContainText('order 14');
  const rows = lab.at('incident-rows').locator('tbody tr');
  await expect(rows).toHaveCount(20);
  await lab.at('incident-filter').fill('14');
  await expect(rows).toHaveCount(1);
  const key = await rows.locator('td').last().innerText();
  await lab.at('incident-filter').fill(key);
  await page.getByRole('button', { name: 'shipments' }).click();
  await expect(rows).toHaveText([/order-1[34]\.3/, /order-1[34]\.3/]);

  await deploy(page, 'inbox', false);
  await expect(lab.at('incident-solution')).toHaveCount(0);
  await deploy(page, 'idempotency-keys', true);
  await expect(lab.at('check-rows')).toContainText(key);
  await expect(lab.at('incident-scene')).toHaveAttribute('href', '/dashboard?scene=retried-request');
  await lab.open('/incidents');
  await expect(lab.at('incidents').getByRole('listitem').filter({ hasText: 'Solved' })).toHaveText([/Two parcels/]);
});

test('every case has its answer', () => {
  const answered = Object.entries(ANSWERS).map(([name, answers]) => [name, answers.length]);
  expect(Object.fromEntries(answered), 'the cases in incident-answers.ts').toEqual(Object.fromEntries(INCIDENTS.map(({ name, cases }) => [name, cases])));
});

for (const { name, number, choices } of CASES) {
  test(`of all fixes, only the right one solves case ${number} of ${name}`, async ({ lab, page, request }) => {
    const { fix, signs, repair } = answerTo(name, number);
    await lab.open(`/incidents/${name}?case=${number}`);
    await expect(lab.at('incident-fix')).toHaveCount(choices);
    const file: CaseFile = await (await request.get(`/incident-runs/${name}/${number}`)).json();
    const { order_id: struck } = file.ticket;
    expect(signsOf(file, struck)).toEqual({ ...HEALTHY, ...signs });
    const others = file.tables.orders.map(({ id }) => Number(id)).filter((id) => id < struck - 1 || id > struck);
    expect(others.map((id) => ({ ...signsOf(file, id), surplus: 0 }))).toEqual(Array.from({ length: 18 }, () => HEALTHY));

    const offered = await lab.at('incident-fix').evaluateAll((buttons) => buttons.map((button) => button.dataset.fix!));
    for (const tried of offered) await deploy(page, tried, tried === fix);
    await expect(lab.at('incident-solution')).toContainText(repair);
    await expect(lab.at('check-rows').or(lab.at('incident-queue')).locator('tbody tr')).toHaveCount(fix === 'redrive' ? 2 : 1);
    await expect(lab.at('incident-scene')).toBeVisible();
  });
}

test('a symptom leads to its incident, whose case stays after a reload', async ({ lab, page }) => {
  await lab.open('/symptoms');
  await expect(lab.at('symptom-incident')).toHaveCount(10);
  await page.locator('#two-orders').getByTestId('symptom-incident').click();
  await expect(page).toHaveURL(/two-parcels\?case=[12]&seed=1$/);
  await expect(lab.at('incident-rows')).toBeVisible();
  const [address, rows] = [page.url(), (await lab.at('incident-rows').textContent())!];
  await page.reload();
  await expect(lab.at('incident-rows')).toHaveText(rows);
  await expect(page).toHaveURL(address);
  await lab.at('incident-another').click();
  await expect(page).not.toHaveURL(address);
  await expect(lab.at('incident-rows')).not.toHaveText(rows);
});

test('an unknown incident, case or seed gets the list', async ({ request }) => {
  for (const path of ['none', ...['0', '3', '-1', 'x', '', '9'.repeat(30), '1&seed=0', '1&seed=4', '1&seed='].map((number) => `two-parcels?case=${number}`)]) {
    const response = await request.get(`/incidents/${path}`);
    expect(response.status(), path).toBe(404);
    expect(await response.text(), path).toContain('href="/incidents/wrong-count?case=2&amp;seed=1"');
  }
  for (const path of ['none/1/inbox', 'two-parcels/3/inbox', 'two-parcels/1/outbox', 'two-parcels/1/inbox?seed=4']) {
    expect((await request.post(`/incident-runs/${path}`)).status(), path).toBe(404);
  }
});

test('a run that fails is not graded, and can be repeated', async ({ lab, page }) => {
  lab.watch.allow(/503/);
  const detail = 'The database does not answer.';
  for (const path of ['2', '2/inbox']) {
    await page.route(`**/incident-runs/two-parcels/${path}`, (route) => route.fulfill({ status: 503, json: { detail } }), { times: 1 });
  }
  await lab.open('/incidents/two-parcels?case=2');
  await expect(lab.at('incident-failure')).toContainText(detail);
  await lab.at('incident-reload').click();
  await choice(page, 'inbox').click();
  await expect(lab.at('incident-failure')).toContainText(detail);
  await expect(page.locator('[data-solved], [data-helped]')).toHaveCount(0);
  await deploy(page, 'inbox', true);
});

test('an incident fits a phone, brings its verdict into view, and passes axe', async ({ lab, page }) => {
  await page.setViewportSize({ width: 360, height: 740 });
  await lab.open('/incidents/still-paid?case=1');
  for (const fix of ['redrive', 'outbox']) {
    await deploy(page, fix, fix === 'outbox');
    await expect(lab.at('incident-verdict')).toBeInViewport();
  }
  for (const box of [page.locator('html'), lab.at('incident-rows')]) {
    expect(await box.evaluate((element) => element.scrollWidth - element.clientWidth)).toBe(0);
  }
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
});
