import { describe, expect, it } from 'vitest';
import { type Model, ModelSpec, withValue } from '../../../../src/api/index.ts';
import { BLOCK_BYTES } from '../../../../src/lib/disk/index.ts';
import { type BuiltVersion, ChunkStore } from '../../../../src/network/chunks/index.ts';
import { givenUpEvents } from '../../../../src/operator/node/given-up-versions.ts';
import { charterHistoryOf } from '../../../../src/operator/objects/version-history.ts';
import { Neighbours } from '../../../../src/validator/neighbours.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { HistoryReplicas, RETRY_MS } from '../../../../src/validator/replicas/history-replicas.ts';
import { Replicas } from '../../../../src/validator/replicas/replicas.ts';
import { StoredVersions } from '../../../../src/validator/replicas/stored-versions.ts';
import { roomForHistory } from '../../../../src/validator/volume/budget.ts';
import { EMPTY_HISTORY } from '../../../../src/validator/volume/history-store.ts';
import { Hub } from '../../network/chunks/swarm/hub.ts';
import { charterOf, folder, heldOf, keptLog, peer, report, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

const [self, anna] = [peer(0), peer(1)] as const;
const never = new AbortController().signal;
const [newest, recent, oldest] = [version(4, 900), version(4, 500), version(4, 100)];
const ALL = [0, 1, 2, 3];

type Stock = readonly (readonly [BuiltVersion, readonly number[]])[];
const whole = (...versions: readonly BuiltVersion[]): Stock => versions.map((built) => [built, ALL]);

async function storeWith(stock: Stock): Promise<ChunkStore> {
  const store = await ChunkStore.open(await folder());
  for (const [built, indexes] of stock) {
    await store.putVerified(built.cid, built.manifestBlock);
    for (const index of indexes) await store.putVerified(built.chunks[index]!.cid, built.chunks[index]!.bytes);
  }
  return store;
}

/** A member whose charter names two earlier versions. It holds the first half of each version and Anna the second, unless it is a server. */
async function member(options: { readonly here: Stock; readonly there: Stock; readonly isServer?: boolean }) {
  const { here, there, isServer = false } = options;
  const state = { room: Infinity, now: 0, isFleetComplete: true, hasValidators: true, serving: 'best', heldBytes: 0 };
  const hub = new Hub();
  const other = hub.join(anna, await storeWith(there));
  for (const [built] of there) other.holdings.follow(built.cid, built.manifest);
  const store = await storeWith(here);
  const { holdings, fetcher } = hub.join(self, store, { stallMs: 100 });
  const neighbours = new Neighbours(() => 0);
  const annaReports = (stock: Stock) =>
    neighbours.onReport(anna, report({ held: stock.map(([built, indexes]) => heldOf(built, indexes)) }));
  annaReports(there);
  const named = ({ cid, manifest }: BuiltVersion) => ({ version: cid.toString(), age: manifest.age });
  const placements = [isServer ? anna : self, anna].map((holder, index) => ({
    model: digits().uid,
    index,
    of: 2,
    holders: [holder],
  }));
  const history = { earlier: [recent, oldest].map(named) };
  const charter = () => ({
    ...charterOf(placements),
    models: [{ ...digits({ serving: { version: state.serving } }), certified: named(newest), history }],
  });
  const { log, lines } = keptLog();
  const shared = {
    self,
    store,
    holdings,
    fetcher,
    neighbours,
    charter,
    log,
    peers: () => [anna],
    holdsAll: () => isServer,
  };
  const gone = new Set<string>();
  const stored = new StoredVersions({
    ...shared,
    certificates: { list: () => [] },
    history: { of: () => EMPTY_HISTORY },
    isFleetComplete: () => state.isFleetComplete,
    isGone: (cid) => gone.has(`${cid}`),
  });
  const told = { givenUp: [] as number[], lost: [] as number[] };
  const earlier = new HistoryReplicas({
    ...shared,
    stored,
    hasValidators: () => state.hasValidators,
    room(heldBytes) {
      state.heldBytes = heldBytes;
      return { bytes: state.room * BLOCK_BYTES, headroom: BLOCK_BYTES };
    },
    onGivenUp: ({ age }) => void told.givenUp.push(age),
    onLost: async ({ age }) => void told.lost.push(age),
    monotonic: () => state.now,
  });
  const replicas = new Replicas({
    ...shared,
    kept: () => stored.kept(),
    selected: () => stored.selected(),
    history: () => earlier.list(),
    inUse: () => new Set(),
    problems: new Problems(),
  });
  const settle = async (): Promise<void> => {
    for (let turn = 0; turn < 3; turn++) {
      earlier.review();
      await earlier.sync();
      await replicas.sync(never);
    }
  };
  const held = () => [newest, recent, oldest].map(({ chunks }) => ALL.filter((index) => store.has(chunks[index]!.cid)));
  return { state, history, gone, stored, earlier, replicas, store, told, lines, settle, held, annaReports };
}
type Member = Awaited<ReturnType<typeof member>>;

describe('earlier versions', () => {
  it('are fetched by a new validator, as far as they are placed on it', async () => {
    const one = await member({ here: [], there: whole(newest, recent, oldest) });
    await one.settle();
    expect(one.held()).toEqual([
      [0, 1],
      [0, 1],
      [0, 1],
    ]);
    expect(one.stored.kept().map(({ age }) => age)).toEqual([900, 500, 100]);
    expect(one.state.heldBytes).toBe(4 * BLOCK_BYTES);
  });

  it('are not fetched by a server, which keeps those that it has served', async () => {
    const one = await member({ here: whole(recent), there: whole(newest, recent, oldest), isServer: true });
    await one.settle();
    expect(one.held()).toEqual([ALL, ALL, []]);
  });

  it('are out of reach, but not lost, while only stopped validators have them', async () => {
    const one = await member({ here: [...whole(newest, recent), [oldest, []]], there: [], isServer: true });
    one.state.hasValidators = false;
    await one.settle();
    expect([recent, oldest].map(({ cid }) => one.earlier.isOutOfReach(`${cid}`))).toEqual([false, true]);
    expect(one.told.lost).toEqual([]);
  });
});

it('notices the loss of an earlier version that reports have shown', async () => {
  const one = await member({ here: [], there: whole(newest, recent, oldest) });
  await one.settle();
  one.annaReports(whole(newest, recent));
  one.gone.add(`${oldest.cid}`);
  await one.settle();
  expect(one.told.lost).toEqual([100]);
});

describe('an earlier version without room', () => {
  async function tight() {
    const one = await member({ here: [], there: whole(newest, recent, oldest) });
    await one.settle();
    one.state.room = 4;
    await one.settle();
    return one;
  }

  it('is given up, the oldest first, and is fetched again only when there is plenty of room', async () => {
    const one = await tight();
    expect(one.held()).toEqual([[0, 1], [0, 1], []]);
    one.state.room = 5;
    await one.settle();
    expect(one.held()[2]).toEqual([]);
    one.state.room = 6;
    await one.settle();
    expect([one.held()[2], one.told.givenUp]).toEqual([[0, 1], [100]]);
  });

  describe('has the event HistoryGivenUp', () => {
    const givenUp = (one: Member) => one.earlier.list().flatMap(({ age, isGivenUp }) => (isGivenUp ? age : []));

    /** The smallest `storage.size` that gives the history room for this many blocks. Half of such a volume is its reserve. */
    const sizeFor = (blocks: number): number => 2 * blocks * BLOCK_BYTES;
    const blocksOf = (size: number): number => {
      const space = { totalBytes: 2 ** 40, freeBytes: 2 ** 40 };
      return roomForHistory({ size, space, used: 0, chunks: 0, demands: [], isLegacy: false }) / BLOCK_BYTES;
    };

    async function advisedField(verb: string) {
      const one = await member({ here: [], there: whole(newest, recent, oldest) });
      await one.settle();
      one.state.room = blocksOf(sizeFor(4));
      await one.settle();
      const givenUpVersions = givenUp(one).map((age) => ({ model: 'digits', age }));
      const [event] = givenUpEvents(undefined, { givenUpVersions });
      return { one, field: new RegExp(`${verb} (\\w+\\.\\w+)`).exec(event!.note)![1]! };
    }

    it('whose larger volume brings the version back', async () => {
      const { one, field } = await advisedField('Raise');
      const { storage } = withValue({}, field, sizeFor(8)) as { storage: { size: number } };
      one.state.room = blocksOf(storage.size);
      await one.settle();
      expect([one.held()[2], givenUp(one)]).toEqual([[0, 1], []]);
    });

    it('whose shorter history has room, and keeps the version that answered last', async () => {
      const { one, field } = await advisedField('lower');
      const versions = [recent, oldest].map(({ cid, manifest: { age } }) => ({
        ...{ cid: `${cid}`, short: '', age, updates: age },
        servedUntil: new Date(age * 1000).toISOString(),
      }));
      const spec = ModelSpec.parse(withValue(digits().spec, field, 1));
      one.history.earlier = [
        ...charterHistoryOf({ metadata: { name: 'digits' }, spec, status: { versions } } as Model)!.earlier,
      ];
      await one.settle();
      expect([one.held(), givenUp(one)]).toEqual([[[0, 1], [0, 1], []], []]);
    });
  });

  it('is fetched again when it is pinned, and then stays like the newest', async () => {
    const one = await tight();
    Object.assign(one.state, { room: 0, serving: oldest.cid.toString() });
    await one.settle();
    expect(one.held()).toEqual([[0, 1], [], [0, 1]]);
  });

  it('is out of reach as soon as no other validator reports it', async () => {
    const one = await tight();
    expect(one.earlier.isOutOfReach(`${oldest.cid}`)).toBe(false);
    one.annaReports(whole(newest, recent));
    expect(one.earlier.isOutOfReach(`${oldest.cid}`)).toBe(true);
  });
});

describe.each<[string, Stock]>([
  ['manifest', []],
  ['last chunk', [[oldest, [0, 1, 2]]]],
])('an earlier version whose %s nobody has', (_, rest) => {
  const there = [...whole(newest, recent), ...rest];

  it('is lost, once, and its chunks are deleted', async () => {
    const one = await member({ here: [], there });
    await one.settle();
    one.state.now += RETRY_MS;
    await one.settle();
    expect(one.told.lost).toEqual([100]);
    expect(one.stored.kept().map(({ age }) => age)).toEqual([900, 500]);
    expect(one.held()).toEqual([[0, 1], [0, 1], []]);
    expect(one.lines.filter(({ msg }) => String(msg).startsWith('no connected'))).toEqual([]);
  });

  it('is not lost while a validator is away, and delays neither other versions nor deletions', async () => {
    const stale = version(1, 7);
    const one = await member({ here: [[stale, [0]]], there });
    one.state.isFleetComplete = false;
    await one.settle();
    expect(one.stored.isLost(oldest.cid)).toBe(false);
    expect(one.held().slice(0, 2)).toEqual([
      [0, 1],
      [0, 1],
    ]);
    expect(one.store.has(stale.cid)).toBe(false);
  });
});
