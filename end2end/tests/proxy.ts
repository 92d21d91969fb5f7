// Runs Caddy or nginx with the settings in examples/proxy. Only the addresses and the certificate are replaced.
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const example = (name: string): string => readFileSync(new URL(`../../examples/proxy/${name}`, import.meta.url), 'utf8');

export class TlsProxy {
  private readonly folder: string = mkdtempSync(join(tmpdir(), 'interleave-proxy-'));
  private child?: ChildProcess;

  private constructor(private readonly port: number) {
    // Root's nginx runs its workers as another user.
    chmodSync(this.folder, 0o755);
    const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout privkey.pem -out fullchain.pem';
    execFileSync('openssl', request.split(' '), { cwd: this.folder, stdio: 'pipe' });
  }

  static async onFreePort(): Promise<TlsProxy> {
    return new TlsProxy(await freePort());
  }

  get origin(): string {
    return `https://localhost:${this.port}`;
  }

  caddy(upstream: string): Promise<void> {
    const site = example('Caddyfile')
      .replace('lab.example {', `${this.origin} {\n\tbind 127.0.0.1\n\ttls fullchain.pem privkey.pem`)
      .replace('127.0.0.1:3000', upstream);
    const offline = '{\n\tadmin off\n\tauto_https off\n\tocsp_stapling off\n\tlog {\n\t\tlevel ERROR\n\t}\n}';
    writeFileSync(join(this.folder, 'Caddyfile'), `${offline}\n\n${site}`);
    return this.run('caddy', ['run']);
  }

  nginx(upstream: string, edit: (site: string) => string = (site) => site): Promise<void> {
    const site = edit(example('nginx.conf'))
      .replace('listen 443', `listen 127.0.0.1:${this.port}`)
      .replaceAll('/etc/letsencrypt/live/lab.example', this.folder)
      .replace('127.0.0.1:3000', upstream);
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
    writeFileSync(join(this.folder, 'nginx.conf'), `daemon off; pid pid; events {} http { access_log off; ${paths.join(' ')}\n${site} }`);
    return this.run('nginx', ['-p', this.folder, '-c', 'nginx.conf', '-e', 'stderr']);
  }

  async stop(): Promise<void> {
    if (this.child?.kill()) await once(this.child, 'exit');
    rmSync(this.folder, { recursive: true });
  }

  private async run(program: string, flags: string[]): Promise<void> {
    const env = { PATH: process.env.PATH, HOME: this.folder };
    this.child = spawn(program, flags, { cwd: this.folder, env, stdio: ['ignore', 'ignore', 'inherit'] });
    await once(this.child, 'spawn');
  }
}

export async function freePort(): Promise<number> {
  const listener = createServer().listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  await once(listener.close(), 'close');
  return port;
}
