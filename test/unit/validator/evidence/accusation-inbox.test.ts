import { expect, it } from 'vitest';
import { accusationId, accusedBy, encodeAccusation, type Finding } from '../../../../src/network/audit/index.ts';
import { type ConvictionReport, RequestError } from '../../../../src/network/overlay/index.ts';
import { ReputationBook } from '../../../../src/network/trust/index.ts';
import { AccusationInbox } from '../../../../src/validator/evidence/accusation-inbox.ts';
import { SendingPace } from '../../../../src/validator/evidence/accusation-protocol.ts';
import { BAN_MS, CheckBudget, MAX_TRIES } from '../../../../src/validator/evidence/check-budget.ts';
import { peer, silent } from '../fixtures.ts';
import { ANNA, accuse, BERT, judgeOf, never, stakeKey } from './fixtures.ts';

const [CARL, DORA] = [peer(2), peer(3)];
const MINUTE = 60_000;

/** A validator whose checks give `world.finding`. */
async function scene(finding: Finding) {
  const { store, accusations } = await judgeOf();
  const world = { now: 0, finding, asked: [] as string[], sent: new Map<string, Uint8Array>() };
  const reputation = new ReputationBook({ now: () => 0 });
  accusations.checkWith('FalseClaim', async () => world.finding);
  const inbox = new AccusationInbox({
    accusations,
    isValidator: (one) => one !== 'user',
    maxBytes: () => 10_000,
    sourceOf: () => ({
      what: 'an accusation',
      timeoutMs: MINUTE,
      maxBytes: 10_000,
      async request(sender) {
        world.asked.push(sender);
        const bytes = world.sent.get(sender);
        if (bytes === undefined) throw new RequestError('timeout', { peer: sender, protocol: '' }, 'no answer');
        return bytes;
      },
    }),
    reputation,
    monotonic: () => world.now,
    log: silent,
  });
  const announce = (sender: string, accusation = accuse(ANNA), changed: Partial<ConvictionReport> = {}) => {
    const bytes = encodeAccusation(accusation);
    world.sent.set(sender, bytes);
    const { network, ...accused } = accusedBy(accusation);
    const fields = { id: accusationId(bytes), reason: accusation.reason, bytes: bytes.length };
    inbox.onReport(sender, [{ ...accused, ...fields, ...changed }]);
  };
  const after = (milliseconds: number) => {
    world.now += milliseconds;
    return inbox.checkNext(never);
  };
  return { store, inbox, world, reputation, announce, after };
}

it('fetches one proof against a key, however many announce it', async () => {
  const { announce, after, world, store } = await scene('proven');
  for (const sender of [CARL, DORA]) announce(sender);
  await after(0);
  await after(MINUTE);
  expect([world.asked, store.list().length]).toEqual([[CARL], 1]);
});

it('fetches nothing that is too large, against a stranger, or from a user or a convicted validator', async () => {
  const { announce, after, world, reputation } = await scene('proven');
  announce(CARL, accuse(ANNA), { bytes: 10_001 });
  announce(CARL, accuse(BERT), { stakeKey: stakeKey(9) });
  announce('user');
  announce(DORA);
  reputation.convict(new Set([DORA]));
  await after(0);
  expect(world.asked).toEqual([]);
});

it.each<[string, Finding, Partial<ConvictionReport>]>([
  ['a true claim', 'refuted', {}],
  ['other bytes than it has announced', 'proven', { id: 'a'.repeat(32) }],
  ['evidence against another key', 'proven', { peerId: BERT.identity.peerId, stakeKey: BERT.stakeKey }],
])('lowers the reputation of one that sends %s, and does not ask it for an hour', async (_what, finding, changed) => {
  const { announce, after, world, reputation, store } = await scene(finding);
  announce(CARL, accuse(ANNA), changed);
  await after(0);
  announce(CARL, accuse(BERT));
  await after(BAN_MS - 1);
  expect([world.asked, store.list()]).toEqual([[CARL], []]);
  expect(reputation.of(CARL).interactions).toBeLessThan(0.3);
  await after(1);
  expect(world.asked).toHaveLength(2);
});

it('tries an undecided accusation again, but only so often for all senders together, and blames nobody', async () => {
  const { announce, after, world, reputation } = await scene('undecided');
  for (const sender of [CARL, DORA]) announce(sender);
  await after(0);
  await after(1000);
  expect(world.asked).toHaveLength(1);
  for (let nth = 0; nth < MAX_TRIES + 3; nth++) await after(60 * MINUTE);
  expect(world.asked).toHaveLength(MAX_TRIES);
  expect(reputation.knows(CARL)).toBe(false);
});

it('is not held up by a sender that announces evidence and withholds it', async () => {
  const { announce, after, world, store } = await scene('proven');
  for (const sender of [CARL, DORA]) announce(sender);
  world.sent.delete(CARL);
  await after(0);
  await after(MINUTE);
  expect([world.asked, store.list().length]).toEqual([[CARL, DORA], 1]);
});

it('makes clients wait, but does not ban them', async () => {
  const { inbox, world } = await scene('refuted');
  const submit = () => inbox.submit(Uint8Array.of(1), never);
  expect(await Promise.all([submit(), submit()])).toMatchObject([{ finding: 'refuted' }, undefined]);
  expect(await submit()).toBeUndefined();
  world.now += 1000;
  expect(await submit()).toBeDefined();
});

it.each([
  [1, 1 / 20],
  [100, 1 / 5],
])('lets %i senders of ever new accusations take at most %f of the time', (senders, share) => {
  const budget = new CheckBudget();
  let [now, spent] = [0, 0];
  for (; now < 100 * MINUTE; now += 5000) {
    const offers = Array.from({ length: senders }, (_, n) => ({ sender: `${n}`, id: `${now}` }));
    const offer = budget.choose(offers, now);
    if (offer === undefined) continue;
    [now, spent] = [now + MINUTE, spent + MINUTE];
    budget.record({ ...offer, outcome: 'undecided', totalMs: MINUTE, checkMs: MINUTE }, now);
  }
  expect(spent / now).toBeLessThanOrEqual(share);
  expect(spent / now).toBeGreaterThan(share / 2);
});

it('limits the bytes that are sent to one peer, and to all', () => {
  let now = 0;
  const pace = new SendingPace(() => now);
  const take = (...peers: string[]) => peers.map((one) => pace.take(one, 10e6));
  expect(take('a', 'a', 'b', 'c')).toEqual([true, false, true, false]);
  now = 1000;
  expect(take('a', 'c')).toEqual([false, true]);
});
