// The page works when the builder cannot split its wasm, as may happen with a newer compiler.
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test as base } from './lab.js';
import { Server } from './server.js';
import { open, rows } from './shop.js';

const BUILD_MS_MAX: number = 600_000;
const PROGRAMS: string = dirname(process.env.INTERLEAVE_BIN ?? '');

/** The page as it was last compiled, with a version of the linker's section that no splitter knows. */
function unsplittableWasm(): Buffer {
  const [latest] = ['wasm-dev', 'wasm-release']
    .map((profile) => join(PROGRAMS, '../wasm/wasm32-unknown-unknown', profile, 'app.wasm'))
    .filter((path) => existsSync(path))
    .sort((one, other) => statSync(other).mtimeMs - statSync(one).mtimeMs);
  if (latest === undefined) throw new Error('the page is not compiled: run `./dev build`');
  const wasm = readFileSync(latest);
  // The length of the section's name, the name, and the version.
  wasm.write('\x07linking\x7f', wasm.lastIndexOf('\x07linking\x02'));
  return wasm;
}

/** Builds a site in `folder`, and checks that the builder warns, also when it reuses its result. */
async function buildSite(folder: string): Promise<string> {
  const [wasm, site] = [join(folder, 'app.wasm'), join(folder, 'site')];
  writeFileSync(wasm, unsplittableWasm());
  for (const build of ['the first build', 'the cached build']) {
    const flags = ['--fast', '--wasm', wasm, '--site', site];
    const { stderr } = await promisify(execFile)(join(PROGRAMS, 'site-builder'), flags, { cwd: new URL('../..', import.meta.url) });
    expect(stderr, build).toContain('served whole');
  }
  expect(readdirSync(join(site, 'pkg')).filter((name) => name.endsWith('.wasm'))).toHaveLength(1);
  return site;
}

const test = base.extend({
  server: [
    // oxlint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern.
    async ({}, use): Promise<void> => {
      const folder = mkdtempSync(join(tmpdir(), 'interleave-whole-wasm-'));
      try {
        const server = await Server.start(['--no-temporary-postgres', '--site', await buildSite(folder)]);
        await use(server);
        await server.stop();
      } finally {
        rmSync(folder, { recursive: true });
      }
    },
    { scope: 'worker', timeout: BUILD_MS_MAX },
  ],
});

test('the dashboard ships an order twice from a wasm that could not be split', async ({ lab }) => {
  await open(lab, 'orders_per_s=0&dedup=none');
  await lab.at('trigger-duplicate').click();
  await expect(lab.at('result-off')).toHaveAttribute('data-outcome', 'broken');
  expect(await rows(lab.page, 'shipments')).toHaveLength(2);
});
