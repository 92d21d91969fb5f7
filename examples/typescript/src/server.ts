// The HTTP server. It has no bugs to fix.

import { createServer, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';

export type Reply = { status: number; body?: object };

// SHOP names the file with the handlers: shop, solution or mutex.
const shop: typeof import('./shop.js') = await import(`./${process.env.SHOP ?? 'shop'}.js`);

async function route(request: IncomingMessage): Promise<Reply> {
  // A real service would validate the body.
  const body = <T>(): Promise<T> => json(request) as Promise<T>;
  switch (`${request.method} ${request.url}`) {
    case 'POST /orders':
      return shop.placeOrder(await body());
    case 'POST /shipment-events':
      return shop.trackShipment(await body());
    case 'POST /payments':
      return shop.pay(String(request.headers['idempotency-key']), await body());
    case 'POST /cancellations':
      return shop.cancelOrder(await body());
    case 'POST /dispatches':
      return shop.dispatchOrder(await body());
    default:
      return { status: 404 };
  }
}

createServer(async (request, response) => {
  const reply = await route(request).catch((error): Reply => {
    console.error(error);
    return { status: 500 };
  });
  response.writeHead(reply.status, { 'content-type': 'application/json' });
  response.end(JSON.stringify(reply.body ?? {}));
}).listen(Number(process.env.PORT), '127.0.0.1');
