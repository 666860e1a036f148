import { expect, it } from 'vitest';
import type { Charter } from '../../../../src/network/membership/index.ts';
import { EvidenceStore, encodeEvidence, evidenceOf, ReputationBook } from '../../../../src/network/trust/index.ts';
import { EvidenceExchange } from '../../../../src/validator/evidence/evidence-exchange.ts';
import { folder, key, versionCid, vote } from '../../network/trust/fixtures.ts';
import { charterOf, member, peer } from '../fixtures.ts';

const doubleVote = (index: number, network = 'test/default') =>
  evidenceOf(vote(key(index), { network }), vote(key(index), { network, version: versionCid(2) }))!;

const members = [1, 2, 3, 4, 5].map((n) => member(n, { stakeKey: key(n).publicKey }));

async function scene() {
  const store = await EvidenceStore.open(await folder());
  const reputation = new ReputationBook({ now: () => 0 });
  const writes: Promise<void>[] = [];
  let charter: Charter | undefined = charterOf([], members);
  let random = 0;
  const exchange = new EvidenceExchange({
    store,
    reputation,
    charter: () => charter,
    writing: (write) => void writes.push(write()),
    random: () => random,
  });
  return {
    store,
    reputation,
    exchange,
    written: () => Promise.all(writes),
    adopt: (next: Charter | undefined) => {
      charter = next;
      exchange.follow();
    },
    draw: (next: number) => {
      random = next;
    },
  };
}

it('takes evidence from reports, whose culprit loses its reputation', async () => {
  const { exchange, reputation, written, store } = await scene();
  exchange.onReport(peer(2), [encodeEvidence(doubleVote(1))]);
  await written();
  expect(store.list()).toEqual([doubleVote(1)]);
  expect(reputation.of(peer(1)).score).toBe(0);
  expect(reputation.of(peer(2)).score).toBe(0.5);
});

it('lowers the reputation of peers that report evidence which proves nothing, and stores none against non-members', async () => {
  const { exchange, reputation, written, store } = await scene();
  exchange.onReport(peer(2), [encodeEvidence({ ...doubleVote(1), b: vote(key(1)) })]);
  exchange.onReport(peer(3), [encodeEvidence(doubleVote(9)), encodeEvidence(doubleVote(1, 'other/default'))]);
  await written();
  expect(store.list()).toEqual([]);
  expect(reputation.of(peer(2)).interactions).toBeLessThan(0.5);
  expect(reputation.of(peer(3)).interactions).toBe(0.5);
});

it('passes on all evidence in turn, as far as members are concerned', async () => {
  const { exchange, store, draw, adopt } = await scene();
  for (const index of [1, 2, 3]) await store.add(doubleVote(index));
  const passed = new Set<string>();
  for (const at of [0, 0.4, 0.9]) {
    draw(at);
    const next = exchange.next();
    expect(next).toHaveLength(2);
    for (const bytes of next) passed.add(Buffer.from(bytes).toString('hex'));
  }
  expect(passed.size).toBe(3);
  adopt(charterOf([], members.slice(3)));
  expect(exchange.next()).toEqual([]);
});

it('trusts a validator again that has another stake key', async () => {
  const { exchange, store, reputation, adopt } = await scene();
  await store.add(doubleVote(1));
  expect(reputation.isConvicted(peer(1))).toBe(true);
  adopt(charterOf([], [member(1, { stakeKey: key(7).publicKey })]));
  expect(reputation.isConvicted(peer(1))).toBe(false);
  expect(exchange.next()).toEqual([]);
});
