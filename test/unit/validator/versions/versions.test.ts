import { expect, it, vi } from 'vitest';
import { encodeVotesMessage, VOTES_TOPIC } from '../../../../src/network/trust/index.ts';
import { Versions } from '../../../../src/validator/versions/versions.ts';
import type { VersionsOptions } from '../../../../src/validator/versions/versions-options.ts';
import { versionCid } from '../../network/trust/fixtures.ts';
import { peer, silent, staker } from '../fixtures.ts';
import { digits } from '../flock.ts';

it('lowers the reputation of peers that send malformed messages about votes, or votes with wrong signatures', () => {
  const model = digits({ versions: { everyAge: 200, minimumVoters: 1 } });
  const { member } = staker(peer(1));
  const listeners = new Map<string, (bytes: Uint8Array, from: string) => void>();
  const interaction = vi.fn();
  new Versions({
    overlay: {
      peerId: peer(0),
      subscribe: (topic: string, f: (bytes: Uint8Array, from: string) => void) => listeners.set(topic, f),
      handle: () => undefined,
    },
    charter: () => ({ models: [model] }),
    network: 'garden/default',
    stakeKey: () => '',
    topology: () => ({ voters: () => [member], isRelay: () => false }),
    certificates: { list: () => [] },
    reputation: { interaction },
    world: { monotonic: () => 0 },
    log: silent,
  } as unknown as VersionsOptions);
  const hear = listeners.get(VOTES_TOPIC)!;
  hear(Uint8Array.of(42), peer(1));
  const fields = { network: 'garden/default', model: model.uid, age: 200, version: versionCid(1) };
  const signed = { vote: { v: 1, ...fields, voter: member.stakeKey }, signature: new Uint8Array(64).fill(1) } as const;
  hear(encodeVotesMessage({ v: 1, kind: 'vote', signed }), peer(2));
  expect(interaction.mock.calls).toEqual([
    [peer(1), 'malformed'],
    [peer(2), 'malformed'],
  ]);
});
