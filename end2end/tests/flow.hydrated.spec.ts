// What became of one order, as a tree.
import { expect, test, type Lab } from './lab.js';
import { WORDING } from './wording.js';

const SHOP = '/labs/whole?scenario=shop&schedule=recorded&choices=&picture=flow&pace=instant';
const hops = (lab: Lab, way: string) => lab.at('flow').locator('li', { has: lab.page.locator(`> .way:text-is("${way}")`) });

test('a row that is sent twice is a fork, and only one of its branches ships', async ({ lab }) => {
  await lab.open(`${SHOP}&strategy=every-stage&crash=relay/mark%231`);
  await lab.run();
  await expect(lab.at('flow').getByRole('heading', { level: 3 })).toHaveText('order-11 request, 2 publications, 2 deliveries');
  await expect(hops(lab, 'outbox')).toContainText([WORDING.outboxHop, WORDING.inboxHop]);
  await expect(lab.at('flow').getByText(WORDING.shipment)).toHaveCount(1);
  await expect(lab.at('stage')).toBeHidden();
});

test('a write is open until its transaction ends, and struck out by a crash before the commit', async ({ lab }) => {
  await lab.open(`${SHOP}&strategy=every-stage&crash=consumer-1/commit%231`);
  const run = await lab.run();
  const shipped = lab.at('flow').locator('.deed', { hasText: WORDING.shipment });
  await expect(shipped).toContainText(['rolled back', 'shipments']);
  const { seq } = (await lab.api.journal(run.id)).find((entry) => entry.event.type === 'crashed')!;
  await lab.at('scrubber').fill(String(seq - 1));
  await expect(shipped).toContainText([WORDING.notCommitted]);
  await shipped.click();
  await expect(lab.at('stage-sql')).toContainText('insert into shipments');
});

test('the line that is told is scrolled to in a flow that is higher than its room', async ({ lab }) => {
  await lab.open(`${SHOP}&strategy=every-stage&crash=relay/mark%231,consumer-1/ack%231&lost-answer=customer-1/request%231`);
  await lab.run();
  await lab.page.keyboard.press('p');
  await lab.page.locator('.headline .cite').click();
  await expect(lab.at('flow').locator('.is-lit')).toContainText(WORDING.storedResponse);
  await expect(lab.at('flow').locator('.is-lit')).toBeInViewport();
  await expect(lab.page.locator('.stage-caption')).toBeInViewport();
});

test('what broke an invariant is named at its line', async ({ lab }) => {
  await lab.open(`${SHOP}&strategy=no-stage&crash=service-1/publish%231`);
  await lab.run();
  await expect(lab.at('flow').locator('.deed', { hasText: WORDING.crashBeforePublish })).toContainText(WORDING.eventLost);
});

test('of many orders one is shown: the one that is chosen, else that of the entry', async ({ lab }) => {
  await lab.open('/labs/messages?strategy=partitioned&orders=5&schedule=seeded&picture=flow&pace=instant');
  const run = await lab.run();
  const title = lab.at('flow').getByRole('heading', { level: 3 });
  const { seq } = (await lab.api.journal(run.id)).find((entry) => entry.operation === 'order-4.paid')!;
  await lab.at('scrubber').fill(String(seq));
  await expect(title).toContainText('order-4');
  await lab.at('flow-subject').selectOption('order-1');
  await expect(title).toContainText('order-1');
});

test('a room sees the line that broke an invariant, however far down the flow it is', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 1280, height: 720 });
  await lab.open(`${SHOP}&strategy=no-stage&crash=service-1/commit%231,consumer-1/ack%231`);
  await lab.run();
  await lab.page.keyboard.press('p');
  await expect(lab.at('flow').getByText('duplicate effect', { exact: true })).toBeInViewport({ ratio: 0.95 });
});
