// Clients for the payment provider and the broker.

/** Charges a card and returns the charge's ID. The provider charges only once for each `key`. */
export async function charge(amount: number, key?: string): Promise<string> {
  const headers: Record<string, string> = key ? { 'idempotency-key': key } : {};
  const created = await post(`${process.env.PROVIDER_URL}/charges`, { amount }, headers);
  return (created as { id: string }).id;
}

/** Returns once the broker has confirmed the event. */
export async function publish(event: object): Promise<void> {
  await post(`${process.env.BROKER_URL}/events`, event, {});
}

async function post(url: string, body: object, headers: Record<string, string>): Promise<unknown> {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  });
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  return response.json();
}
