// Finding entries in a long list.
import { expect, test, workbench } from './lab.js';

test.use({ detail: 'all' });

const BUSY = workbench({ strategy: 'optimistic', buyers: 6, purchases: 4, quantity: 50, schedule: 'seeded', seed: 1 });

test('the list narrowed to an actor and an event has just those entries of the journal, and keys walk along them', async ({ lab }) => {
  await lab.open(BUSY);
  const run = await lab.run();
  const journal = await lab.api.journal(run.id);
  const { actor } = journal.find(({ event, attempt }) => event.type === 'conflict' && attempt === 2)!;
  const seqs = journal.filter((entry) => entry.actor === actor && entry.event.type === 'conflict').map(({ seq }) => seq);
  await lab.at('filter-actor').selectOption(actor!);
  await lab.at('filter-kind').selectOption('conflict');
  await expect(lab.rows.locator('.seq')).toHaveText(seqs.map(String));
  await expect(lab.at('entries-listed')).toHaveText(new RegExp(`^\\D*1\\D+${seqs.length}\\D+${seqs.length}\\D+${run.entries}\\D*$`));
  await lab.rows.first().click();
  await lab.at('entries').press('ArrowDown');
  await expect(lab.at(`entry-${seqs[1]}`)).toHaveAttribute('aria-selected', 'true');
  await lab.run();
  await expect(lab.at('filter-actor')).toHaveValue('');
  await expect(lab.at('entries-listed')).toContainText('Entries');
});

test('another actor with as many entries has its own listed', async ({ lab }) => {
  await lab.breaks();
  await lab.at('filter-kind').selectOption('read');
  for (const buyer of ['buyer-1', 'buyer-2']) {
    await lab.at('filter-actor').selectOption(buyer);
    await expect(lab.rows).toHaveText([new RegExp(`${buyer} reads`)]);
  }
});

test('a number leads to its entry, and one beyond the end to the last', async ({ lab }) => {
  await lab.open(BUSY);
  const run = await lab.run();
  await lab.at('filter-kind').selectOption('conflict');
  for (const [typed, picked] of [[3, 3], [999_999, run.entries]]) {
    await lab.at('go-to-entry').fill(String(typed));
    await lab.at('go-to-entry').press('Enter');
    await expect(lab.at(`entry-${picked}`)).toHaveAttribute('aria-selected', 'true');
  }
});
