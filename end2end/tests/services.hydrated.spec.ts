// The page "Test your own service", with its saved report.
import { expect, test } from './lab.js';
import { parseDiagrams } from './mermaid.js';
import { sharedMarkdown } from './share.js';

test('the saved report names its invariant, and is shared with its redelivery', async ({ lab }) => {
  await lab.open('/services');
  await expect(lab.at('report-verdict').getByRole('heading')).toHaveText('Broken: Ann is charged at most once');
  await expect(lab.at('verdict-values')).toHaveText('charged is 98, expected <= 49 (handled twice)');
  await expect(lab.at('timeline-value')).toHaveText(['0', '49', '98']);
  const markdown = await sharedMarkdown(lab.page);
  for (const part of ['## Broken: Ann is charged at most once', 'A2-->>A4: ', "**Fix:** Record the message's id", '| 0 → 98 |']) {
    expect(markdown).toContain(part);
  }
  await parseDiagrams(markdown);
});
