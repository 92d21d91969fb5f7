// The story: what was promised, why it held or broke in this very run, and what to try next.
import type { Locator } from '@playwright/test';
import { expect, test, workbench } from './lab.js';
import { offersNext, showsGuarantee, showsSentence } from './explained.js';
import { WORDING } from './wording.js';

test.use({ detail: 'all' });

test('the story of a lost update names both buyers, and its entries are picked', async ({ lab }) => {
  const run = await lab.breaks();
  const story = await lab.api.story(run.id);
  const cause = story.why.find(({ about }) => about.includes('no-lost-update'))!;
  const sentence = lab.at('story').locator('[data-kind="cause"]').first();
  await expect(sentence).toContainText('buyer-1');
  await expect(sentence).toContainText('buyer-2');
  await expect(sentence).toHaveText(cause.text.replace(/[[\]]/g, ''));
  expect(cause.entries.length).toBeGreaterThanOrEqual(3);
  for (const seq of cause.entries) {
    await sentence.getByTestId(`story-${seq}`).click();
    await expect(lab.at(`entry-${seq}`)).toHaveAttribute('aria-selected', 'true');
    await expect(lab.at('inspector')).toContainText(`Entry ${seq}`);
  }
});

test('the story of the cure says which conflict protected it', async ({ lab }) => {
  await lab.breaks();
  await expect(lab.at('story').locator('[data-kind="cause"]')).toHaveCount(2);
  const cured = await lab.another(() => lab.at('try-next').click());
  const conflict = (await lab.api.journal(cured.id)).find(({ event }) => event.type === 'conflict')!;
  const sentence = lab.at('story').locator('[data-kind="protection"]').first();
  await showsSentence(lab, sentence, 'protection');
  await expect(sentence.getByTestId(`story-${conflict.seq}`)).toBeVisible();
  await expect(lab.at('story').locator('[data-kind="untested"], [data-kind="cause"]')).toHaveCount(0);
});

test('a buyer who is alone is told that nothing was put to the test', async ({ lab }) => {
  await lab.open(workbench({ strategy: 'unprotected', buyers: 1, schedule: 'seeded' }));
  const run = await lab.run();
  expect(run.verdict!.judgements.every(({ ruling }) => ruling === 'holds')).toBe(true);
  await showsSentence(lab, lab.at('story').locator('[data-kind="untested"]').first(), 'untested');
  await showsGuarantee(lab, lab.at('story'), 'no-lost-update', 'held-this-time');
});

test('what to try next after a lost update is a cure in the same order, and it holds', async ({ lab }) => {
  await lab.breaks();
  const order = new URL(lab.page.url()).searchParams.get('choices');
  const next = lab.at('story').locator('.try-next a').first();
  await offersNext(lab, next, /strategy=optimistic/);
  await next.click();
  await lab.isAwake();
  const cured = await lab.ends();
  expect(new URL(lab.page.url()).searchParams.get('choices')).toBe(order);
  await expect(lab.at('strategy')).toHaveValue('optimistic');
  expect(cured.verdict!.judgements.every(({ ruling }) => ruling === 'holds')).toBe(true);
});

test('the headline and the scrubber go along with the proof that is shown', async ({ lab }) => {
  await lab.open('/labs/whole?scenario=shop&strategy=no-stage&pace=instant&schedule=seeded&crash=service-1/publish%231&lost-answer=customer-1/request%231');
  const run = await lab.run();
  const { why } = await lab.api.story(run.id);
  const cause = (invariant: string) => why.find(({ about }) => about.includes(invariant))!.text.replace(/[[\]]/g, '');
  await expect(lab.at('headline')).toHaveText(cause('no-double-order'));
  await lab.at('show-me-no-event-lost').click();
  await expect(lab.at('headline')).toHaveText(cause('no-event-lost'));
  const evidence = run.verdict!.judgements.find(({ invariant }) => invariant === 'no-event-lost')!.evidence!;
  for (const _ of evidence) await lab.at('step-back').click();
  for (const { seq } of evidence) {
    await expect(lab.at('scrubber')).toHaveJSProperty('value', String(seq));
    await lab.at('step-forward').click();
  }
});

test('a proof among eight buyers fits a low window', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 1280, height: 720 });
  await lab.open(workbench({ strategy: 'unprotected', buyers: 8, quantity: 5, schedule: 'seeded', seed: 1 }));
  await lab.run();
  await expect(lab.at('headline')).not.toBeEmpty();
  await lab.at('show-first').click();
  for (const part of [lab.at('current-step'), lab.chips.and(lab.page.locator('[data-highlighted]')).last()]) await expect(part).toBeInViewport({ ratio: 1 });
});

for (const [width, height] of [[1024, 768], [1100, 800]] as const) {
  test(`at ${width} px the bar and the tools take a line each, and the outbox's timeline begins in view of its verdict`, async ({ lab }) => {
    await lab.page.setViewportSize({ width, height });
    await lab.open('/labs/outbox?strategy=outbox-polling&services=2&schedule=seeded&seed=1&pace=instant');
    await lab.run();
    await expect(lab.at('headline')).not.toBeEmpty();
    const top = async (part: Locator) => Math.round((await part.boundingBox())!.y);
    expect(await top(lab.at('take-over'))).toBe(await top(lab.at('play-pause')));
    expect(await top(lab.page.locator('.present-button'))).toBe(await top(lab.at('share')));
    for (const part of [lab.at('headline'), lab.chips.first()]) await expect(part).toBeInViewport({ ratio: 1 });
  });
}

test('the way of one order leads through both of its tries to the consumer', async ({ lab }) => {
  await lab.page.emulateMedia({ reducedMotion: 'reduce' });
  const { classic } = (await lab.api.catalog()).scenarios.find(({ name }) => name === 'shop')!;
  const run = await lab.api.finished({ ...classic, pace: 'instant' });
  const entries = await lab.api.journal(run.id);
  const seqOf = (type: string) => entries.find(({ event }) => event.type === type)!.seq;
  await lab.open(`/runs/${run.id}?picked=${seqOf('delivered')}`);
  await expect(lab.at('its-way')).toContainText('order-1');
  await lab.at('its-way').click();
  const caption = lab.at('current-step');
  await expect(caption).toContainText(`Entry ${seqOf('acked')}: consumer-1`);
  const steps = Number(/of (\d+)/.exec((await caption.textContent())!)![1]);
  for (let step = 1; step < steps; step++) await lab.page.keyboard.press('ArrowLeft');
  await expect(caption).toContainText(new RegExp(`order-1\\D+1\\D+${steps}\\D+${seqOf('called')}\\D+customer-1`));
});

test('the code that is opened during a proof shows the moment of its piece', async ({ lab }) => {
  await lab.page.emulateMedia({ reducedMotion: 'reduce' });
  const { verdict } = await lab.breaks();
  const evidence = verdict!.judgements[0]!.evidence!;
  await lab.at('show-first').click();
  for (const _ of evidence) await lab.page.keyboard.press('ArrowLeft');
  await lab.at('view-3').click();
  await expect(lab.at('stage-code')).toContainText(`After entry ${evidence[0]!.seq}:`);
  await lab.at('view-0').click();
  await lab.at('step-forward').click();
  await expect(lab.at('scrubber')).toHaveJSProperty('value', String(evidence[1]!.seq));
});

test('the cure of the outbox says that its crash struck the relay, which publishes now, and not the service', async ({ lab }) => {
  const crash = 'service-1/publish#1,relay/publish#1';
  await lab.open(`/labs/outbox?${new URLSearchParams({ strategy: 'outbox-polling', crash, schedule: 'seeded', pace: 'instant' })}`);
  await lab.run();
  await expect(lab.at('story')).toContainText(WORDING.crashStruckRelay);
});

test('of an anomaly that the script could not bring about nobody says that the order was lucky', async ({ lab }) => {
  await lab.open('/labs/concurrency?scenario=anomalies&strategy=read-committed&anomaly=pmp&engine.store=postgres&schedule=seeded&pace=instant');
  await lab.run();
  await showsGuarantee(lab, lab.at('story').locator('.pledges'), 'no-lost-write', 'held-this-time');
  await expect(lab.at('story').locator('.pledges')).toContainText(WORDING.otherAnomaly);
  // The table of all anomalies stands above the picture, and Run far below it.
  await expect(lab.at('outcome-title')).toBeInViewport();
});

test('the list of entries tells the write that lost an update from a sound one', async ({ lab }) => {
  await lab.breaks();
  const writes = lab.at('entries').locator('[data-event=wrote]');
  await expect(writes.last()).toContainText(WORDING.blindWrite);
  await expect(writes.first()).not.toContainText(WORDING.notSeen);
});

test('a cure and what breaks it do not lead to each other for ever', async ({ lab }) => {
  await lab.open('/labs/duplicates?scenario=payments&strategy=inbox&pace=instant&crash=consumer-1/ack%231');
  await lab.run();
  const next = lab.at('try-next');
  await expect(next).toContainText(WORDING.seeItBreak);
  await lab.page.getByRole('button', { name: WORDING.nextSeeItBreak }).first().click();
  await expect(next).toContainText(WORDING.idsExpire);
  await next.click();
  await expect(lab.page.locator('#outcome')).toHaveAttribute('data-ruling', 'holds');
  await expect(next).toHaveText(WORDING.nextSomethingElse);
});

test('on a laptop with a low window the last lane is in view when the verdict comes', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 1280, height: 720 });
  await lab.open('/labs/messages?scenario=order-status&strategy=arrival-order&orders=1&steps=2&consumers=2&pace=instant');
  await lab.run();
  await expect(lab.at('headline')).not.toBeEmpty();
  await expect(lab.at('stage')).toBeInViewport({ ratio: 0.95 });
});
