// The answers to the incidents. They do not come from the program, because the tests check it against them.

/** The signs of an order that no fault has struck. `surplus` is the stock minus the units on the shelf. */
export const HEALTHY = { ordersWithKey: 1, parcels: 1, shown: 'shipped', deadLetters: 0, surplus: 0 };

type CaseAnswer = {
  /** The only fix that solves the case. */
  fix: string;
  /** How the ticket's order differs from a healthy one. */
  signs: Partial<typeof HEALTHY>;
  /** A part of the solution's text. */
  repair: RegExp;
  /** A query for the victims that differs from the page's own. */
  right: string;
  /** A query that also names rows that are no victims. */
  tooMany: string;
  /** Whether the victims are products, and not orders. */
  isOfProducts?: boolean;
  /** Whether the essentials may draw the case. */
  isEssential?: boolean;
};

export const ALL_ORDERS = 'select id from orders';
/** Some of these orders are healthy, and have not shipped yet. */
const PAID = "select order_id from order_view where status = 'paid'";
const MISCOUNTED = "select product, count(*) from stock join orders using (product) group by 1 having amount + sum(status = 'shipped') <> supplied";

/** By incident, the answers in the order of its cases. */
export const ANSWERS: Record<string, CaseAnswer[]> = {
  'two-parcels': [
    {
      fix: 'idempotency-keys', signs: { ordersWithKey: 2 }, repair: /Refund/,
      right: 'select max(id) from orders group by request_key having count(*) = 2', tooMany: ALL_ORDERS,
    },
    {
      fix: 'inbox', signs: { parcels: 2, surplus: 1 }, repair: /call back/, isEssential: true,
      right: 'select * from orders where (select count(*) from shipments where order_id = id) = 2', tooMany: ALL_ORDERS,
    },
  ],
  'still-paid': [
    {
      fix: 'outbox', signs: { shown: 'paid', parcels: 0, surplus: -1 }, repair: /1 event sent/, isEssential: true,
      right: "select * from orders left join shipments on order_id = id where event is null and status = 'shipped'", tooMany: PAID,
    },
    {
      fix: 'version-check', signs: { shown: 'paid' }, repair: /1 view rebuilt/, isEssential: true,
      right: "select order_id from order_view join shipments using (order_id) where status = 'paid'", tooMany: PAID,
    },
    {
      fix: 'redrive', signs: { shown: 'paid', parcels: 0, surplus: -1, deadLetters: 1 }, repair: /order-14\.3/,
      right: "select id from orders join order_view v on order_id = id where v.status = 'paid' and orders.status = 'shipped'", tooMany: PAID,
    },
  ],
  'wrong-count': [
    {
      fix: 'optimistic-locking', signs: { surplus: 1 }, repair: /1 product recounted/, isOfProducts: true, isEssential: true,
      right: MISCOUNTED, tooMany: 'select product from stock join orders using (product) group by 1 having amount + count(*) > supplied',
    },
    {
      fix: 'compensation', signs: { shown: 'cancelled', parcels: 0, surplus: -1 }, repair: /1 unit returned/, isOfProducts: true,
      right: MISCOUNTED, tooMany: "select product from orders where status = 'cancelled'",
    },
  ],
};

export function answerTo(incident: string, number: number): CaseAnswer {
  const answer = ANSWERS[incident]?.[number - 1];
  if (!answer) throw new Error(`end2end/tests/incident-answers.ts has no answer to case ${number} of ${incident}`);
  return answer;
}
