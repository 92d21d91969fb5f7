// The strategy's own code beside the picture, and what matters in its SQL.
import { CLASSIC, type Run } from './api.js';
import { CLASSIC_ADDRESS, expect, test, workbench, type Lab } from './lab.js';

const line = (lab: Lab, code: string) => lab.at('stage-code').locator('.code-line', { hasText: code });
const standing = (lab: Lab, code: string) => line(lab, code).locator('.standing');

async function shows(lab: Lab, run: Run, type: string, actor: string): Promise<void> {
  const entries = await lab.api.journal(run.id);
  const { seq } = entries.find((entry) => entry.event.type === type && entry.actor === actor)!;
  await lab.at('scrubber').fill(String(seq));
}

test('both buyers of the classic failure stand at the read before either writes', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  const run = await lab.run();
  await lab.at('view-3').click();
  await shows(lab, run, 'read', 'buyer-2');
  await expect(standing(lab, 'ctx.read(')).toHaveText(/buyer-2\s*buyer-1/);
  await shows(lab, run, 'wrote', 'buyer-2');
  await expect(standing(lab, 'ctx.write(')).toHaveText('buyer-2');
  await expect(line(lab, 'ctx.write(')).toHaveId('code-now');
  await expect(standing(lab, 'ctx.read(')).toBeEmpty();
});

test('whoever chooses the moves sees at which line each buyer will go on', async ({ lab }) => {
  await lab.open(workbench({ strategy: 'unprotected', schedule: 'by-hand', think_ms: 0, picture: 'code' }));
  await lab.at('run').click();
  await expect(standing(lab, 'ctx.read(')).toHaveText(/buyer-1 next\s*buyer-2 next/);
  await lab.at('choose-buyer-1').click();
  // Who has just moved is named at the marked line, too.
  await expect(standing(lab, 'ctx.read(')).toHaveText(/^buyer-1\s*buyer-2 next$/);
  await expect(standing(lab, 'ctx.write(')).toHaveText('buyer-1 next');
});

test('who waits for a lock is said to, at the line that asks for it', async ({ lab }) => {
  const choices = 'buyer-1/read#1,buyer-2/read#1';
  await lab.open(workbench({ strategy: 'row-lock', 'engine.store': 'postgres', schedule: 'recorded', choices }));
  const run = await lab.run();
  await lab.at('view-3').click();
  await shows(lab, run, 'blocked', 'buyer-2');
  await expect(standing(lab, 'ctx.read_for_update(')).toContainText('buyer-2 waits');
});

test('the condition of a guarded write stands out of its SQL, on both engines', async ({ lab }) => {
  for (const store of ['sqlite', 'postgres']) {
    const run = await lab.api.finished({ ...CLASSIC, strategy: 'optimistic', engine: { store } });
    await lab.open(`/runs/${run.id}`);
    await shows(lab, run, 'wrote', 'buyer-1');
    await expect(lab.at('stage-sql').locator('.decides')).toHaveText('and version = 1');
  }
});
