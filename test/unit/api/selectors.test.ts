import { expect, test } from 'vitest';
import { ModelSpec, serves, trains, ValidatorNodeSpec } from '../../../src/api/index.ts';

const data = { source: { builtin: 'digits' } };
const validatorSelector = { pool: 'gpu' };
const MEMBERS = [
  { name: 'cpu', role: 'validator' },
  { name: 'gpu', role: 'validator', labels: validatorSelector },
  { name: 'server', role: 'server', labels: validatorSelector },
  { name: 'user', role: 'user' },
];

test.each([
  [{}, 'cpu gpu', 'cpu gpu server'],
  [{ learning: { validatorSelector } }, 'gpu', 'cpu gpu server'],
  [{ serving: { validatorSelector } }, 'cpu gpu', 'gpu server'],
  [{ serving: { validatorSelector: { pool: 'gpu', zone: 'a' } } }, 'cpu gpu', ''],
  [{ learning: { validatorSelector }, serving: { version: 'latest' } }, 'gpu', 'gpu'],
  [{ serving: { receipts: 'always' } }, 'cpu gpu', 'cpu gpu'],
])('with %j, "%s" train and "%s" serve', (given, ...expected) => {
  const spec = ModelSpec.parse({ data, ...given });
  const namesOf = (does: typeof serves) => MEMBERS.flatMap((one) => (does(one, spec) ? one.name : [])).join(' ');
  expect([trains, serves].map(namesOf)).toEqual(expected);
});

test.each([{ stake: { amount: 2 } }, { stake: { keySecretRef: { name: 'key' } } }, { data: { configMap: 'rows' } }])(
  'a server with %j is refused',
  (spec) => expect(() => ValidatorNodeSpec.parse({ role: 'server', ...spec })).toThrow('role server cannot be used'),
);
