import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MalformedError } from '../../../../../src/lib/codec/index.ts';
import {
  cidOf,
  type FetchSource,
  type FromAnyOptions,
  fetchFromAny,
  fetchFromPeer,
  type SourceRequest,
  type Wanted,
} from '../../../../../src/network/chunks/index.ts';
import { VirtualTime } from '../swarm/simulation.ts';

const BLOCK = Uint8Array.from({ length: 10 }, (_, index) => index + 1);
const cid = cidOf(BLOCK);
const TIMEOUT_MS = 1000;

/** What each kind of peer makes of the bytes that it should send. */
const ANSWERS = {
  honest: async (right) => right,
  wrong: async (right) => right.map((byte) => byte ^ 1),
  short: async (right) => right.subarray(1),
  long: async (right) => Uint8Array.of(...right, 0),
  huge: async () => new Uint8Array(1000),
  cutOff: () => Promise.reject(Object.assign(new Error('the reply is too large'), { kind: 'too-large' })),
  garbled: () => Promise.reject(new MalformedError('a reply', 'it is no CBOR')),
  empty: async () => undefined,
  busy: () => Promise.reject(new Error('busy')),
  // Its source also ignores the deadline and the signal.
  silent: () => new Promise(() => undefined),
} satisfies Record<string, (right: Uint8Array) => Promise<Uint8Array | undefined>>;
type Kind = keyof typeof ANSWERS;
const MISBEHAVING: readonly Kind[] = ['wrong', 'short', 'long', 'huge', 'cutOff', 'garbled'];

/** Peers are named by their kind, and optionally a number: `wrong`, or `wrong 2`. */
function scene({ hasParts = false, delayMs = (_peer: string): number => 0 } = {}) {
  const clock = new VirtualTime();
  const requests: (SourceRequest & { readonly peer: string; readonly at: number })[] = [];
  const reports: string[] = [];
  const source: FetchSource<Wanted> = {
    what: 'a block',
    timeoutMs: TIMEOUT_MS,
    maxBytes: hasParts ? 4 : 100,
    hasParts,
    async request(peer, _wanted, request) {
      requests.push({ ...request, peer, at: clock.now() });
      if (delayMs(peer) > 0) await clock.sleep(delayMs(peer));
      return ANSWERS[kindOf(peer)](BLOCK.slice(request.offset, request.offset + request.maxBytes));
    },
  };
  const options = { clock, onMisbehaviour: (peer: string, why: string) => void reports.push(`${peer}: ${why}`) };
  return {
    clock,
    requests,
    reports,
    fromPeer: (peer: Kind, wanted: Wanted = { cid }, signal?: AbortSignal) =>
      clock.until(fetchFromPeer(source, peer, wanted, { ...options, signal })),
    fromAny: (peers: readonly string[], more: Partial<FromAnyOptions> = {}, wanted: Wanted = { cid }) =>
      clock.until(fetchFromAny(source, wanted, { ...options, peers: () => peers, ...more })),
    asked: (): string[] => requests.map(({ peer, at }) => `${peer} at ${at}`),
  };
}

const kindOf = (peer: string): Kind => peer.split(' ')[0] as Kind;

describe('fetching from one peer', () => {
  it('returns the bytes that match the CID', async () => {
    expect(await scene().fromPeer('honest')).toEqual({ kind: 'verified', peer: 'honest', bytes: BLOCK });
  });

  it.each<[Kind, string]>([
    ['wrong', 'wrong-bytes'],
    ['short', 'wrong-bytes'],
    ['long', 'wrong-bytes'],
    ['huge', 'oversize'],
    ['cutOff', 'oversize'],
    ['garbled', 'malformed'],
  ])('reports an answer that is %s as %s, and returns none of it', async (peer, kind) => {
    const { fromPeer, reports } = scene();
    expect(await fromPeer(peer)).toEqual({ kind, peer, error: expect.any(Error) });
    expect(reports).toEqual([`${peer}: ${kind}`]);
  });

  it.each<[Kind, string]>([
    ['empty', 'absent'],
    ['busy', 'unanswered'],
    ['silent', 'unanswered'],
  ])('does not report a peer that is %s', async (peer, kind) => {
    const { fromPeer, reports } = scene();
    expect([(await fromPeer(peer)).kind, reports]).toEqual([kind, []]);
  });

  it('gives the source its own deadline, and gives up after twice that time', async () => {
    const { fromPeer, requests, clock } = scene();
    await fromPeer('silent');
    expect([requests[0]!.timeoutMs, requests[0]!.signal.aborted, clock.now()]).toEqual([TIMEOUT_MS, true, 2000]);
  });

  it('checks bytes that have an id with the hash function of that id', async () => {
    const idOf = (bytes: Uint8Array): string => cidOf(bytes).toString().slice(-8);
    const { fromPeer } = scene();
    expect((await fromPeer('honest', { id: idOf(BLOCK), idOf })).kind).toBe('verified');
    expect((await fromPeer('wrong', { id: idOf(BLOCK), idOf })).kind).toBe('wrong-bytes');
  });

  it('refuses bytes with the right hash if another size is wanted', async () => {
    expect((await scene().fromPeer('honest', { cid, bytes: 11 })).kind).toBe('wrong-bytes');
  });

  it('joins parts, and asks for no more than is left', async () => {
    const { fromPeer, requests } = scene({ hasParts: true });
    expect(await fromPeer('honest', { cid, bytes: 10 })).toMatchObject({ bytes: BLOCK });
    expect(requests.map(({ offset, maxBytes }) => `${offset}+${maxBytes}`)).toEqual(['0+4', '4+4', '8+2']);
  });

  it.each<Kind>(['short', 'long'])('asks for no more parts after one that is too %s', async (peer) => {
    const { fromPeer, requests } = scene({ hasParts: true });
    expect([(await fromPeer(peer, { cid, bytes: 10 })).kind, requests.length]).toEqual(['wrong-bytes', 1]);
  });

  it('sends no request if its signal is aborted', async () => {
    const { fromPeer, requests } = scene();
    expect([(await fromPeer('honest', { cid }, AbortSignal.abort())).kind, requests]).toEqual(['unanswered', []]);
  });
});

describe('fetching from any peer', () => {
  it('asks in the given order, and nobody after the first that has the bytes', async () => {
    const { fromAny, asked } = scene();
    expect(await fromAny(['empty', 'silent', 'honest 1', 'honest 2'])).toMatchObject({ peer: 'honest 1' });
    expect(asked()).toEqual(['empty at 0', 'silent at 0', 'honest 1 at 2000']);
  });

  it('asks again after a pause, but not a peer that has misbehaved', async () => {
    const { fromAny, asked } = scene();
    const fetched = await fromAny(['wrong', 'busy'], { retry: { rounds: 3, pauseMs: 100 } });
    expect(fetched).toMatchObject({ kind: 'not-fetched', failures: [{ kind: 'wrong-bytes' }, { kind: 'unanswered' }] });
    expect(asked()).toEqual(['wrong at 0', 'busy at 0', 'busy at 100', 'busy at 200']);
  });

  it('asks further peers while the first are silent, up to a number at a time', async () => {
    const { fromAny, asked } = scene();
    await fromAny(['silent 1', 'silent 2', 'honest'], { hedge: { afterMs: 300, maxRequests: 2 } });
    expect(asked()).toEqual(['silent 1 at 0', 'silent 2 at 300', 'honest at 2000']);
  });

  it('cancels the other requests when one has succeeded', async () => {
    const { fromAny, requests, clock } = scene();
    await fromAny(['silent', 'honest'], { hedge: { afterMs: 300, maxRequests: 2 } });
    expect([requests[0]!.signal.aborted, clock.now()]).toEqual([true, 300]);
  });

  it('stops when the caller no longer needs the bytes', async () => {
    const { fromAny, asked, clock } = scene();
    const retry = { rounds: Number.POSITIVE_INFINITY, pauseMs: 100 };
    await fromAny(['empty'], { retry, shouldStop: () => clock.now() >= 200 });
    expect(asked()).toEqual(['empty at 0', 'empty at 100']);
  });
});

describe('fetching from any mix of peers, in any way', () => {
  const runs = fc.record({
    peers: fc.array(
      fc.record({ kind: fc.constantFrom(...(Object.keys(ANSWERS) as Kind[])), delayMs: fc.nat(TIMEOUT_MS) }),
      { maxLength: 6 },
    ),
    hasParts: fc.boolean(),
    retry: fc.record({ rounds: fc.integer({ min: 1, max: 3 }), pauseMs: fc.nat(500) }),
    hedge: fc.record({ afterMs: fc.integer({ min: 200, max: 900 }), maxRequests: fc.integer({ min: 1, max: 3 }) }),
  });
  type Run = typeof runs extends fc.Arbitrary<infer Value> ? Value : never;

  function sceneOf({ peers, hasParts, retry, hedge }: Run) {
    const delays = new Map(peers.map(({ kind, delayMs }, index) => [`${kind} ${index}`, delayMs]));
    const made = scene({ hasParts, delayMs: (peer) => delays.get(peer)! });
    const wanted = hasParts ? { cid, bytes: BLOCK.length } : { cid };
    return {
      ...made,
      run: (signal?: AbortSignal) => made.fromAny([...delays.keys()], { retry, hedge, signal }, wanted),
    };
  }

  it('returns the right bytes if one peer is honest, and otherwise none', async () => {
    const property = fc.asyncProperty(runs, async (given) => {
      const fetched = await sceneOf(given).run();
      const hasHonest = given.peers.some(({ kind }) => kind === 'honest');
      expect('bytes' in fetched ? fetched.bytes : undefined).toEqual(hasHonest ? BLOCK : undefined);
    });
    await fc.assert(property);
  });

  it('reports only peers that have misbehaved, each once, and all of them if it fails', async () => {
    const property = fc.asyncProperty(runs, async (given) => {
      const { run, reports } = sceneOf(given);
      const fetched = await run();
      const guilty = given.peers.flatMap(({ kind }, index) => (MISBEHAVING.includes(kind) ? `${kind} ${index}` : []));
      const reported = reports.map((report) => report.split(':')[0]).sort();
      expect(reported).toEqual(guilty.filter((peer) => fetched.kind !== 'verified' || reported.includes(peer)).sort());
    });
    await fc.assert(property);
  });

  it('ends at the moment of an abort, with its reason', async () => {
    const property = fc.asyncProperty(runs, fc.nat(3000), async (given, abortAt) => {
      const { run, clock, requests } = sceneOf(given);
      const stop = new AbortController();
      const reason = new Error('enough');
      clock.at(abortAt + 0.5, () => stop.abort(reason));
      const outcome = await run(stop.signal).catch((error: unknown) => error);
      expect(outcome === reason).toBe(stop.signal.aborted);
      expect(clock.now()).toBeLessThanOrEqual(abortAt + 0.5);
      expect(requests.every(({ at }) => at <= abortAt)).toBe(true);
    });
    await fc.assert(property);
  });
});
