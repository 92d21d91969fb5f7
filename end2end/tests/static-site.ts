// An exported site behind a plain file server, which neither compresses nor redirects.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, readdir, rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { extname, join, relative } from 'node:path';
import { promisify } from 'node:util';

/** A base path that is also the path of a page, so that a link which is redirected twice, or never, is noticed. */
export const BASE = '/lessons';

const TYPES: Record<string, string> = {
  '.css': 'text/css',
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.svg': 'image/svg+xml',
  '.wasm': 'application/wasm',
};

export class StaticSite {
  private readonly server: Server = createServer((request, response) => {
    const { pathname } = new URL(request.url!, this.origin);
    const content = this.files.get(pathname);
    const type = TYPES[extname(pathname) || '.html'] ?? 'application/octet-stream';
    response.writeHead(content ? 200 : 404, { 'content-type': type }).end(content);
  });

  /** `files` has the content at each address, and `warnings` what the export wrote to stderr. An `index.html` has the address of its folder. */
  private constructor(readonly files: Map<string, Buffer>, readonly warnings: string) {}

  /** Runs `interleave export` to its end, and then serves what it wrote. */
  static async export(flags: string[]): Promise<StaticSite> {
    const program = process.env.INTERLEAVE_BIN;
    if (!program) throw new Error('INTERLEAVE_BIN is not set: it must name the program');
    const folder = await mkdtemp(join(tmpdir(), 'interleave-static-'));
    try {
      const { stderr } = await promisify(execFile)(program, ['export', folder, '--base-path', BASE, ...flags]);
      const site = new StaticSite(await filesIn(folder), stderr);
      await once(site.server.listen(0, '127.0.0.1'), 'listening');
      return site;
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }

  get origin(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  get pages(): string[] {
    return [...this.files.keys()].filter((path) => path.endsWith('/') || path.endsWith('.html'));
  }

  get lessons(): string[] {
    return this.pages.filter((path) => new RegExp(`^${BASE}/lessons/.`).test(path));
  }

  get scenes(): string[] {
    return this.pages.filter((path) => new RegExp(`^${BASE}/dashboard/.`).test(path));
  }

  stop(): void {
    this.server.close();
    this.server.closeAllConnections();
  }
}

async function filesIn(folder: string): Promise<Map<string, Buffer>> {
  const files = new Map<string, Buffer>();
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name);
    if (entry.isFile()) files.set(`${BASE}/${relative(folder, file)}`.replace(/index\.html$/, ''), await readFile(file));
  }
  return files;
}
