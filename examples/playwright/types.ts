// Generates api.d.ts from the server's OpenAPI document, with only the schemas that shop.ts needs.
import { expect, test } from '@playwright/test';
import openapiTS, { astToString, type SchemaObject } from 'openapi-typescript';

type Schemas = Record<string, SchemaObject>;

const ROOTS: string[] = ['OrderPlaced', 'SystemCheck', 'SystemScenePlay', 'SystemSettings', 'SystemStatus', 'SystemAccepted', 'SystemActionResult', 'SystemHeld', 'SystemMarkedRows'];
const HEADER: string = "// Generated from Interleave's OpenAPI document by `npm run types`. Do not edit.\n";

function reachable(all: Schemas): Schemas {
  const names = new Set(ROOTS);
  // A loop over a set also visits what is added meanwhile.
  for (const name of names) {
    for (const [, referenced] of JSON.stringify(all[name]).matchAll(/#\/components\/schemas\/(\w+)/g)) names.add(referenced!);
  }
  return Object.fromEntries(Object.entries(all).filter(([name]) => names.has(name)));
}

test('api.d.ts matches the OpenAPI document; `npm run types` renews it', async ({ request }) => {
  const { openapi, info, components } = await (await request.get('/api/v1/openapi.json')).json();
  const document = { openapi, info, components: { schemas: reachable(components.schemas) } };
  const types = await openapiTS(document, { alphabetize: true, defaultNonNullable: false });
  expect(HEADER + astToString(types)).toMatchSnapshot('api.txt');
});
