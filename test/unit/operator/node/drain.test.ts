import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { HOLDER_STATES, type ModelShard } from '../../../../src/api/index.ts';
import { drainOf } from '../../../../src/operator/node/drain.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import { uploadHandovers } from '../../../../src/operator/node/upload-handover.ts';
import type { NodeWorld } from '../../../../src/operator/node/world.ts';
import { Cluster, NOW, nodeOf } from '../cluster.ts';

const REPLICAS = 3;

/** A shard of six chunks on these validators: `a Verified, b Fetching`. */
function shardOn(holders: string, reason = 'Reconciled'): ModelShard {
  return {
    metadata: { name: 'digits-0' },
    spec: { replicas: REPLICAS },
    status: {
      versionCid: 'bafy',
      chunks: 6,
      conditions: [{ type: 'Ready', status: 'False', reason }],
      holders: holders.split(', ').map((one) => {
        const [node, state] = one.split(' ');
        return { node, state, chunks: state === 'Verified' || state === 'Draining' ? 6 : 0 };
      }),
    },
  } as unknown as ModelShard;
}

function world(change: Partial<NodeWorld>, spec: object = {}, deleting = false, annotations?: object): NodeWorld {
  const cluster = new Cluster();
  cluster.put(nodeOf('me', spec, { finalizers: ['murmuration.dev/validator'] }));
  const found = cluster.nodeWorld('me', change)!;
  const deletionTimestamp = deleting ? new Date(NOW).toISOString() : undefined;
  const metadata = { ...found.node.metadata, uid: 'uid-me', deletionTimestamp, annotations } as never;
  return { ...found, node: { ...found.node, metadata } };
}
const cordoned = (shard: ModelShard) => drainOf(world({ holding: [shard] }, { cordon: true })).condition;
const deleted = (shard: ModelShard, annotations?: object) =>
  drainOf(world({ holding: [shard] }, {}, true, annotations));

describe('the drain of a ValidatorNode', () => {
  it('waits until enough other validators hold every chunk', () => {
    expect(cordoned(shardOn('a Verified, b Verified, c Fetching, me Draining'))).toMatchObject({
      status: 'False',
      reason: 'Draining',
      message: 'Waiting for digits-0 (2 of 3 hold it) to be copied to other validators.',
    });
    expect(deleted(shardOn('a Verified, b Verified, c Fetching, me Draining')).canTerminate).toBe(false);
    expect(deleted(shardOn('a Verified, b Verified, c Stale, me Draining')).canTerminate).toBe(false);
    expect(deleted(shardOn('a Verified, b Verified, c Verified, me Draining')).canTerminate).toBe(true);
  });

  it('says what is lost by the deletion that it advises', () => {
    expect(cordoned(shardOn('me Draining')).message).toMatch(/delete this ValidatorNode\. .*its keys and its volume/);
  });

  it('waits until the shard controller has chosen other validators', () => {
    expect(deleted(shardOn('a Verified, b Verified, me Verified')).canTerminate).toBe(false);
    expect(deleted(shardOn('me Verified')).canTerminate).toBe(false);
  });

  it('is complete when no certified shard needs the validator', () => {
    const empty = { ...shardOn('me Assigned'), status: { holders: [] } } as unknown as ModelShard;
    expect(cordoned(empty)).toMatchObject({ status: 'True', reason: 'Drained' });
    expect(drainOf(world({ holding: [] }, { cordon: true })).condition.status).toBe('True');
  });

  it('reports that there is no other place; a cordoned validator stays, a deleted one goes once all others have copies', () => {
    const few = shardOn('a Verified, b Verified, me Draining');
    expect(cordoned(few)).toMatchObject({ status: 'False', reason: 'UnderReplicated' });
    expect(deleted(few).canTerminate).toBe(true);
    expect(deleted(shardOn('a Verified, b Fetching, me Draining')).canTerminate).toBe(false);
    const full = shardOn('a Verified, b Verified, me Draining', 'CapacityExceeded');
    expect(cordoned(full)).toMatchObject({ status: 'False', reason: 'CapacityExceeded' });
    expect(deleted(shardOn('me Draining')).canTerminate).toBe(true);
  });

  it('is skipped if the annotation has the uid of this validator', () => {
    const waiting = shardOn('a Verified, b Fetching, me Draining');
    expect(deleted(waiting).condition.message).toContain('kubectl annotate vn me murmuration.dev/skip-drain=uid-me');
    expect(deleted(waiting, { 'murmuration.dev/skip-drain': 'uid-me' }).canTerminate).toBe(true);
    expect(deleted(waiting, { 'murmuration.dev/skip-drain': 'uid-of-a-namesake' }).canTerminate).toBe(false);
  });

  it('is skipped when the namespace is deleted', () => {
    const holding = [shardOn('me Verified')];
    expect(drainOf(world({ holding, namespaceTerminating: true }, {}, true)).canTerminate).toBe(true);
  });

  it('keeps pod and volume of a validator while others have too few copies (invariant 4)', () => {
    const holder = fc.record({ node: fc.constantFrom('a', 'b', 'c', 'd'), state: fc.constantFrom(...HOLDER_STATES) });
    fc.assert(
      fc.property(
        fc.uniqueArray(holder, { selector: ({ node }) => node }),
        fc.constantFrom(...HOLDER_STATES),
        (others, own) => {
          const names = [...others.map(({ node, state }) => `${node} ${state}`), `me ${own}`].join(', ');
          const actions = planNode(world({ holding: [shardOn(names)] }, {}, true));
          const wanted = others.filter(({ state }) => !['Draining', 'Lost', 'Corrupt'].includes(state));
          const whole = wanted.filter(({ state }) => state === 'Verified').length;
          if (whole < Math.min(REPLICAS, wanted.length)) expect(actions).toEqual([]);
        },
      ),
    );
  });
});

describe('the drain of a validator with an upload', () => {
  const spec = { data: { source: { upload: { cid: 'rows' } } }, shards: { replicas: 2 } };
  const models = [{ metadata: { name: 'churn', uid: 'uid-churn' }, spec }] as never;
  const reported = (state: string, at = NOW) =>
    ({ at, report: { keepsHistory: true, models: [{ uid: 'uid-churn', upload: { cid: 'rows', state } }] } }) as never;

  function drains(own: ReturnType<typeof reported> | undefined, others: readonly string[], listening = true) {
    const uploads = uploadHandovers({
      now: NOW,
      listening,
      models,
      own,
      others: () => others.map((one) => reported(one)),
    });
    const { condition } = drainOf(world({ holding: [], uploads }, { cordon: true }));
    return { ...condition, canBeDeleted: drainOf(world({ holding: [], uploads }, {}, true)).canTerminate };
  }

  it('waits until as many others have it as shards have replicas, and says so', () => {
    expect(drains(reported('whole'), ['whole', 'incomplete', 'incomplete'])).toMatchObject({
      reason: 'Draining',
      message: 'Waiting for the upload of Model churn (1 of 2 hold it) to be copied to other validators.',
      canBeDeleted: false,
    });
    expect(drains(reported('whole'), ['whole', 'whole', 'incomplete'])).toMatchObject({
      status: 'True',
      canBeDeleted: true,
    });
    expect(drains(reported('whole'), ['whole', 'noRoom']).status).toBe('True');
  });

  it('does not wait for an upload that it lacks too, or after it is lost', () => {
    expect(drains(reported('incomplete'), ['incomplete']).status).toBe('True');
    expect(drains(reported('whole', NOW - 120_000), ['incomplete']).status).toBe('True');
  });

  it('does not end because a new operator has not heard of it yet', () => {
    expect([false, true].map((listening) => drains(undefined, ['incomplete'], listening).status)).toEqual([
      'False',
      'True',
    ]);
  });

  it.each([
    ['UnderReplicated', []],
    ['CapacityExceeded', ['noRoom']],
  ])('stays with the reason %s if there is nowhere to copy it to, unless it is deleted', (reason, others) => {
    expect(drains(reported('whole'), others)).toMatchObject({ status: 'False', reason, canBeDeleted: true });
  });
});

it('a validator that is deleted first replays the results of its workers, unless the user skips that', () => {
  const drainWith = (pending: number, annotations?: object) => {
    const received = { at: NOW, report: { models: [{ verdicts: { pending } }] } } as never;
    return drainOf(world({ received }, {}, true, annotations));
  };
  const advised = Object.fromEntries([drainWith(1).condition.message.split(' ').at(-1)!.split('=')]);
  expect([drainWith(1), drainWith(0), drainWith(1, advised)].map((one) => one.canTerminate)).toEqual([
    false,
    true,
    true,
  ]);
});
