import type { KadDHT } from '@libp2p/kad-dht';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Providers } from '../../../../../src/network/overlay/dht/providers.ts';
import { providerKey } from '../../../../../src/network/overlay/index.ts';
import { patient } from '../../../../time-limits.ts';
import { Fleet, log, network } from '../fleet.ts';

const minute = 60_000;

/** A fake DHT that records announcements, and those that were aborted. */
function fakeDht() {
  const announced: string[] = [];
  const cancelled: string[] = [];
  const ended: string[] = [];
  let hold: Promise<void> | undefined;
  const dht = {
    async *provide(cid: { toString(): string }, { signal }: { signal: AbortSignal }) {
      announced.push(cid.toString());
      signal.addEventListener('abort', () => ended.push(cid.toString()));
      if (hold !== undefined)
        await Promise.race([hold, new Promise((_, reject) => signal.addEventListener('abort', reject))]);
      yield* [];
    },
    cancelReprovide: async (cid: { toString(): string }) => void cancelled.push(cid.toString()),
  };
  return {
    dht: dht as unknown as KadDHT,
    announced,
    cancelled,
    ended,
    holdBack: (until: Promise<void>) => {
      hold = until;
    },
  };
}

const providers = (maxKeys?: number) =>
  new Providers({ network, isMember: () => true, log, ...(maxKeys === undefined ? {} : { maxKeys }) });

describe('a provided key', () => {
  let providing: Providers;
  beforeEach(() => {
    vi.useFakeTimers();
  });
  afterEach(() => {
    providing.stop();
    vi.useRealTimers();
  });

  it('is announced again before its record expires, until it is withheld', async () => {
    const { dht, announced, cancelled } = fakeDht();
    providing = providers();
    providing.start(dht);
    await providing.provide('a');
    await providing.provide('b');
    const [a = '', b = ''] = announced;
    expect(a).not.toBe(b);
    await providing.withhold('a');
    expect(cancelled).toEqual([a]);
    announced.length = 0;
    await vi.advanceTimersByTimeAsync(15 * minute);
    expect(announced.length).toBeGreaterThanOrEqual(3);
    expect(new Set(announced)).toEqual(new Set([b]));
  });

  it('is not announced further when it is withheld during an announcement', async () => {
    const { dht, announced, ended, holdBack } = fakeDht();
    providing = providers();
    providing.start(dht);
    holdBack(new Promise(() => undefined));
    const walk = providing.provide('a');
    await vi.waitFor(() => expect(announced).toHaveLength(1));
    await providing.withhold('a');
    expect(ended).toEqual(announced);
    await walk;
    await vi.advanceTimersByTimeAsync(6 * minute);
    expect(announced).toHaveLength(1);
  });

  it('replaces the oldest one when there are too many', async () => {
    const { dht, announced, cancelled } = fakeDht();
    providing = providers(2);
    providing.start(dht);
    for (const key of ['a', 'b', 'a', 'c']) await providing.provide(key);
    const [a = '', b = '', again, c = ''] = announced;
    expect(again).toBe(a);
    expect(cancelled).toEqual([b]);
    announced.length = 0;
    await vi.advanceTimersByTimeAsync(4_000);
    expect(announced).toEqual([a, c]);
  });

  it('is announced to peers that connect during an announcement', async () => {
    const { dht, announced, holdBack } = fakeDht();
    const slow = Promise.withResolvers<void>();
    providing = providers();
    await providing.provide('a');
    providing.start(dht);
    holdBack(slow.promise);
    await vi.advanceTimersByTimeAsync(4_000);
    expect(announced).toHaveLength(1);
    providing.peersChanged();
    slow.resolve();
    await vi.advanceTimersByTimeAsync(4_000);
    expect(announced).toHaveLength(2);
  });
});

describe('finding providers', () => {
  let fleet: Fleet;
  beforeEach(async () => {
    fleet = await Fleet.create();
  });
  afterEach(() => fleet.stop());

  it('returns all validators to any member', async () => {
    const peers = await fleet.flock(3);
    const [anna, bert, user] = peers;
    const names = async () => {
      const found = await user!.overlay.findProviders(providerKey.validators, AbortSignal.timeout(patient(5_000)));
      return [...found].sort();
    };
    await Promise.all([anna, bert].map((peer) => peer!.overlay.provide(providerKey.validators)));
    const validators = [anna, bert].map((peer) => peer!.key.peerId).sort();
    await expect.poll(names).toEqual(validators);
    await expect(
      user!.overlay.findProviders(providerKey.model('m'), AbortSignal.timeout(patient(5_000))),
    ).resolves.toEqual([]);
  });

  it('uses only addresses of the charter, and finds peers that cannot be dialed', async () => {
    const [anna, user] = [await fleet.peer('anna'), await fleet.peer('user', { listen: [] })];
    const port = anna.overlay.addresses[0]!.split('/').at(-1);
    // The charter has DNS names, as for pods, but peers announce IP addresses.
    const members = [
      { ...anna.member, addresses: [`/dns4/localhost/tcp/${port}`] },
      { ...user.member, addresses: [] },
    ];
    const signed = await fleet.charter(members);
    await Promise.all([anna, user].map(({ overlay }) => overlay.adopt(signed)));
    await anna.overlay.provide(providerKey.validators);
    const find = () => user.overlay.findProviders(providerKey.validators, AbortSignal.timeout(patient(5_000)));
    await expect.poll(find).toEqual([anna.key.peerId]);
  });
});
