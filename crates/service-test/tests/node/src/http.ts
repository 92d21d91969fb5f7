// The HTTP server of the test services.

import { createServer, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

export type Reply = { status: number; body?: unknown; headers?: Record<string, string> };
export type Request = { text: string; json: <T>() => T; headers: Record<string, string>; query: URLSearchParams };
export type Routes = Record<string, (request: Request) => Promise<Reply>>;

async function answer(routes: Routes, message: IncomingMessage): Promise<Reply> {
  const url = new URL(message.url ?? '', 'http://127.0.0.1');
  const body = await text(message);
  const headers = message.headers as Record<string, string>;
  const request = { text: body, json: <T>(): T => JSON.parse(body), headers, query: url.searchParams };
  return routes[url.pathname]?.(request) ?? { status: 404 };
}

export function serve(routes: Routes): void {
  createServer(async (message, response) => {
    const reply = await answer(routes, message).catch((error): Reply => {
      console.error(String(error));
      return { status: 500 };
    });
    response.writeHead(reply.status, { 'content-type': 'application/json', ...reply.headers });
    response.end(JSON.stringify(reply.body ?? {}));
  }).listen(Number(process.env.PORT), '127.0.0.1');
}
