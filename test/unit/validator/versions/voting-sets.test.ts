import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import type { Charter } from '../../../../src/network/membership/index.ts';
import type { RequestHandler } from '../../../../src/network/overlay/index.ts';
import {
  encodeVotingSet,
  generateStakeKey,
  publicKeyOf,
  VOTING_SET_PROTOCOL,
  type VotingSet,
  votingSetOf,
} from '../../../../src/network/trust/index.ts';
import { closedHeights } from '../../../../src/validator/versions/closed-heights.ts';
import { VotingSets } from '../../../../src/validator/versions/voting-sets.ts';
import { charterOf, folder, silent } from '../fixtures.ts';
import { digits } from '../flock.ts';

const { uid } = digits();
const stakes = [1, 2, 3, 4, 5].map((weight) => ({ stakeKey: publicKeyOf(generateStakeKey()), weight }));
const set = votingSetOf(stakes) as VotingSet;
const charter: Charter = {
  ...charterOf([]),
  models: [{ ...digits(), voting: [{ from: 400, set: set.digest }] }],
};

interface Peer {
  readonly sets: VotingSets;
  /** What it answers when it is asked for a voting set. */
  readonly answer: RequestHandler;
  readonly obey: () => void;
  /** How often others were asked. */
  readonly asked: () => number;
}

/** A validator that knows these members, and asks `others` for sets. */
async function peerWith({
  members = stakes.slice(1),
  others = [],
  state,
  mounted = '/nowhere',
}: {
  readonly members?: typeof stakes;
  readonly others?: readonly RequestHandler[];
  readonly state?: string;
  readonly mounted?: string;
} = {}): Promise<Peer> {
  let asked = 0;
  let answer: RequestHandler = () => Promise.reject(new Error('no handler'));
  let now = 0;
  const sets = await VotingSets.open({
    charter: () => charter,
    overlay: {
      peers: () => others.map((_, n) => String(n)),
      request: async (peer, _protocol, bytes) => {
        asked += 1;
        const other = others[Number(peer)];
        if (other === undefined) throw new Error('there is no such peer');
        return other(bytes, 'me', new AbortController().signal);
      },
      roleOf: () => 'validator',
      handle: (_protocol, _options, f) => {
        answer = f;
      },
    },
    validators: () => members,
    folder: state ?? path.join(await folder(), 'voting-sets'),
    mounted,
    disk: realDisk,
    monotonic: () => (now += 10_000),
    random: () => 0,
    log: silent,
  });
  return { sets, answer, obey: () => sets.follow(charter), asked: () => asked };
}

const found = async ({ sets }: Peer): Promise<VotingSet | undefined> => {
  sets.get(set.digest);
  await sets.idle();
  return sets.get(set.digest);
};

describe('the voting sets of a validator', () => {
  it('are made from the members where the charter names their set', async () => {
    expect(await found(await peerWith({ members: stakes }))).toEqual(set);
  });

  it('are fetched from peers, also when the first ones do not have them or send another one', async () => {
    const { answer } = await peerWith();
    const other = votingSetOf(stakes.slice(2)) as VotingSet;
    const liar = async () => VOTING_SET_PROTOCOL.reply.encode(other);
    const knowing = await peerWith({ members: stakes });
    await found(knowing);
    const peer = await peerWith({ others: [answer, liar, knowing.answer] });
    expect(await found(peer)).toEqual(set);
    expect(peer.asked()).toBe(3);
  });

  it('are read from the mounted ConfigMap', async () => {
    const mounted = await folder();
    await writeFile(path.join(mounted, `set-${set.digest}`), encodeVotingSet(set));
    expect(await found(await peerWith({ mounted }))).toEqual(set);
  });

  it('are still there after a restart, when their voters have left', async () => {
    const state = path.join(await folder(), 'voting-sets');
    await found(await peerWith({ members: stakes, state }));
    const restarted = await peerWith({ state });
    expect(restarted.sets.get(set.digest)).toEqual(set);
  });

  it('are searched as soon as a charter names them', async () => {
    const peer = await peerWith({ members: stakes });
    peer.obey();
    await peer.sets.idle();
    expect(peer.sets.ruleOf(uid, 400)).toEqual({ kind: 'set', digest: set.digest, set });
    expect(peer.sets.ruleOf(uid, 399)).toEqual({ kind: 'members' });
  });
});

describe('the closed heights in a report', () => {
  const overlay = (change: { readonly set?: string; readonly isCharterSaved?: boolean } = {}) => {
    const voting = [
      { from: 400, set: set.digest },
      { from: 800, set: change.set ?? '' },
    ];
    const closing: Charter = { ...charter, models: [{ ...digits(), voting }] };
    return { charter: () => closing, overlay: { isCharterSaved: change.isCharterSaved ?? true } };
  };

  it('begin where the charter says, or after the last vote', async () => {
    const votedUpTo = async (voted: number) => (await closedHeights(overlay(), async () => voted))?.heights;
    expect(await votedUpTo(600)).toEqual([{ uid, from: 800 }]);
    expect(await votedUpTo(800)).toEqual([{ uid, from: 801 }]);
  });

  it('are left out while earlier votes are not known, or no height is closed', async () => {
    expect((await closedHeights(overlay(), async () => undefined))?.heights).toEqual([]);
    expect((await closedHeights(overlay({ set: set.digest }), async () => 600))?.heights).toEqual([]);
  });

  it('are left out until the charter is stored, and when another one has come', async () => {
    expect(await closedHeights(overlay({ isCharterSaved: false }), async () => 600)).toBeUndefined();
    let active = overlay().charter();
    const changing = { ...overlay(), charter: () => active };
    const vote = async () => {
      active = { ...active, seq: 2 };
      return 600;
    };
    expect(await closedHeights(changing, vote)).toBeUndefined();
  });
});
