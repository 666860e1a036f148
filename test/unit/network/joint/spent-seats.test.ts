import { expect, it } from 'vitest';
import { type Agreement, agreementDigest, maySign } from '../../../../src/network/joint/index.ts';
import { aDeployment, anAddress } from '../../market/chain/views.ts';
import { a, b, c, d, first, next, signed } from './owners.ts';

const second = { ...aDeployment, contracts: { ...aDeployment.contracts, stakes: anAddress(9) } };
const start = first(a, b);
const withSeats = (...parties: (typeof a)[]) =>
  start.owners.map((one, at) => ({ ...one, seats: parties[at]!.card.seats }));
const [renewed, halfRenewed] = [withSeats(c, d), withSeats(c, b)];

/** Each step is an agreement, by how it differs from the first. The last one is proposed. */
async function verdictOn(steps: readonly Partial<Agreement>[]): Promise<string> {
  const all = [start];
  for (const step of [{ chain: aDeployment }, ...steps]) {
    const { number, predecessor } = next(all.at(-1)!);
    all.push({ ...start, ...step, number, predecessor: predecessor! });
  }
  const proposed = all.pop()!;
  const list = await Promise.all([...all.map((one) => signed(one, a, b)), signed(proposed)]);
  const verdict = maySign(list, agreementDigest(proposed), a.card.authority);
  return verdict.ok ? 'signed' : verdict.reason;
}

it.each<[string, Partial<Agreement>[]]>([
  ['other contracts', [{ chain: second }]],
  ['the same addresses on another chain', [{ chain: { ...aDeployment, chainId: 5 } }]],
  ['other contracts after a time without any', [{}, { chain: second }]],
  ['other contracts, if only one owner has new keys', [{ chain: second, owners: halfRenewed }]],
  [
    'a later return to their seats',
    [
      { chain: second, owners: renewed },
      { chain: second, owners: halfRenewed },
    ],
  ],
])('keys that have served a deployment are refused for %s', async (_, steps) => {
  expect(await verdictOn(steps)).toBe('KeysSpent');
});

it.each<[string, Partial<Agreement>[]]>([
  ['leave a deployment', [{}]],
  ['return to it', [{}, { chain: aDeployment }]],
  ['move to another with new keys', [{}, { owners: renewed }, { chain: second, owners: renewed }]],
  ['change their models after release 0.3.0 has let them move', [{ chain: second }, { chain: second, models: [] }]],
])('owners can %s', async (_, steps) => {
  expect(await verdictOn(steps)).toBe('signed');
});
