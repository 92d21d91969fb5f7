// A wrong fix for the oversell: a mutex in the process. It protects nothing once the shop has two replicas.

import type { Reply } from './server.js';
import * as shop from './shop.js';

export { cancelOrder, dispatchOrder, pay, trackShipment } from './shop.js';

let previous: Promise<unknown> = Promise.resolve();

export function placeOrder(order: shop.Order): Promise<Reply> {
  const reply = previous.then(() => shop.placeOrder(order));
  previous = reply.catch(() => {});
  return reply;
}
