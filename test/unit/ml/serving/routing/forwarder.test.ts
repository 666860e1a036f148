import { describe, expect, it } from 'vitest';
import { silent } from '../../../../../src/lib/base/index.ts';
import { encode } from '../../../../../src/lib/codec/index.ts';
import { answerForwarded, Drain, Forwarder } from '../../../../../src/ml/serving/index.ts';
import type { Offer } from '../../../../../src/ml/serving/routing/rank.ts';
import type { Answer, Call, VersionId } from '../../../../../src/ml/serving/types.ts';
import { RequestError, type RequestHandler } from '../../../../../src/network/overlay/index.ts';
import { ManualClock, settled } from '../../../network/chunks/manual-clock.ts';
import { digits } from '../../../validator/flock.ts';
import { cidOf } from '../fixtures.ts';

const call: Call = { verb: 'predict', version: '7', body: '{"instances": [[1]]}' };
const answerOf = (served: string): Answer => ({ status: 200, body: '{"predictions": [[1]]}', served });

function handlerOf(
  answer: (uid: string, call: Call) => Answer | Promise<Answer> | undefined,
  drain = new Drain(new ManualClock()),
): RequestHandler {
  const handlers: RequestHandler[] = [];
  answerForwarded(
    {
      roleOf: (peer) => (peer === 'validator' ? 'validator' : 'user'),
      handle: (_protocol, _options, given) => void handlers.push(given),
    },
    async (uid, asked) => answer(uid, asked),
    drain,
  );
  return handlers[0]!;
}

/** Neighbours are asked in the order of their keys, where their reports make no difference. */
function setUp(neighbours: Record<string, { report?: Offer; handler: RequestHandler }>) {
  const clock = new ManualClock();
  const asked: string[] = [];
  const known = {
    version: 'best',
    served: undefined as VersionId | undefined,
    hasHadVersion: false,
    isOutdated: false,
  };
  const model = () => ({ ...digits({ serving: { version: known.version } }), uid: 'uid', generation: 5 });
  const forwarder = new Forwarder({
    overlay: {
      peerId: 'self',
      requestStreamed: () => expect.unreachable('a short call needs no stream'),
      request: (peer, _protocol, bytes, { signal }) => {
        asked.push(peer);
        return neighbours[peer]!.handler(bytes, 'validator', signal!);
      },
    },
    peers: () => Object.keys(neighbours),
    reportOf: (peer) => neighbours[peer]!.report,
    store: { served: () => known.served, hasHadVersion: () => known.hasHadVersion, isOutdated: () => known.isOutdated },
    signerOf: () => undefined,
    clock,
    random: () => 0,
    log: silent,
  });
  return {
    clock,
    asked,
    known,
    forward: (more: Partial<Call> = {}) => forwarder.forward(model(), { ...call, ...more }),
  };
}

describe('forwarding', () => {
  const report = { serves: 'training' };
  const good = { report, handler: handlerOf(() => answerOf('training')) };

  it('passes the call and its answer on unchanged', async () => {
    const seen: unknown[] = [];
    const handler = handlerOf((...asked) => (seen.push(...asked) ? answerOf('training') : undefined));
    expect(await setUp({ one: { report, handler } }).forward()).toEqual(answerOf('training'));
    expect(seen).toMatchObject(['uid', call]);
  });

  it('answers 429 if a neighbour is busy and no other one answers', async () => {
    const busy = { report, handler: handlerOf(() => ({ status: 429, body: '{}' })) };
    const unable = { report, handler: handlerOf(() => undefined) };
    expect(await setUp({ busy, good }).forward()).toEqual(answerOf('training'));
    expect(await setUp({ busy, unable }).forward()).toMatchObject({ status: 429 });
  });

  it('cancels the call when the sender has left', async () => {
    const left = new AbortController();
    const handler = handlerOf((_uid, { signal }) => {
      left.abort();
      expect(signal?.aborted).toBe(true);
      return undefined;
    });
    await handler(encode({ v: 1, model: 'uid', ...call }), 'validator', left.signal);
  });

  it('finishes the completion of an earlier release before it stops, and takes no other', async () => {
    const clock = new ManualClock();
    const drain = new Drain(clock, () => true);
    const generation = Promise.withResolvers<Answer>();
    const handler = handlerOf(() => generation.promise, drain);
    const ask = () =>
      handler(encode({ v: 1, model: 'uid', verb: 'chat', body: '{}' }), 'validator', new AbortController().signal);
    void ask();
    await settled();
    const stopped = drain.run(() => undefined).then(() => 'stopped');
    await clock.pass(5_000);
    expect(await Promise.race([stopped, settled()])).toBeUndefined();
    expect(await ask()).toEqual(encode({ v: 1 }));
    generation.resolve(answerOf('training'));
    await clock.pass(100);
    expect(await stopped).toBe('stopped');
  });

  it('asks those that serve the model, then those without a report, and no others', async () => {
    const handler = handlerOf(() => undefined);
    const { forward, asked } = setUp({
      loading: { report: {}, handler },
      silent: { handler },
      serving: { report, handler },
    });
    expect([await forward(), asked]).toEqual([undefined, ['serving', 'silent']]);
  });

  it('accepts no other version than the required one', async () => {
    const { forward } = setUp({ good, pinned: { report, handler: handlerOf(() => answerOf(cidOf(2))) } });
    expect(await forward({ cid: cidOf(2) })).toEqual(answerOf(cidOf(2)));
    expect(await forward({ cid: cidOf(3) })).toBeUndefined();
    expect(await forward({ cid: 'bafy-mistyped' })).toBeUndefined();
  });

  it.each([
    ['is not CBOR', Uint8Array.of(0xff)],
    ['is not JSON', encode({ v: 1, answer: { ...answerOf('training'), body: '<html>' } })],
    ['redirects', encode({ v: 1, answer: { ...answerOf('training'), status: 302 } })],
    ['has a line break for a header', encode({ v: 1, answer: answerOf('a\r\nb: c') })],
  ])('asks the next neighbour if an answer %s', async (_what, bytes) => {
    expect(await setUp({ bad: { report, handler: async () => bytes }, good }).forward()).toEqual(answerOf('training'));
  });

  it('asks the next neighbour if one does not answer in time', async () => {
    const timeout = new RequestError('timeout', { peer: 'gone', protocol: '' }, '');
    const handler: RequestHandler = (_bytes, _from, signal) =>
      new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(timeout)));
    const { forward, clock } = setUp({ gone: { report, handler }, good });
    const answer = forward();
    await clock.pass(5_000);
    expect(await answer).toEqual(answerOf('training'));
  });

  it.each([
    ['user', encode({ v: 1, model: 'uid', ...call }), 'not-allowed'],
    ['validator', encode({ v: 1 }), 'malformed'],
  ])('refuses a %s (%#)', async (peer, bytes, code) => {
    await expect(good.handler(bytes, peer, new AbortController().signal)).rejects.toMatchObject({ code });
  });
});

describe('once a model has had a version, a neighbour', () => {
  /** It answers with the version that it is told to, and else with its own choice. */
  const neighbour = (generation: number | undefined, own: string) => ({
    ...(generation !== undefined && { report: { generation, serves: own } }),
    handler: handlerOf((_uid, { cid }) => answerOf(cid ?? own)),
  });
  const servedBy = async (one: ReturnType<typeof neighbour>, more: Partial<ReturnType<typeof setUp>['known']> = {}) => {
    const { forward, known } = setUp({ one });
    Object.assign(known, { hasHadVersion: true, served: { cid: cidOf(200), age: 200 } }, more);
    return (await forward())?.served;
  };

  it('cannot answer with its weights in training, as release 0.4.0 does during a load', async () => {
    expect(await servedBy(neighbour(5, 'training'))).toBeUndefined();
    expect(await servedBy(neighbour(5, 'training'), { version: 'latest' })).toBe('training');
  });

  it('may be a version ahead if it has the same spec', async () => {
    expect(await servedBy(neighbour(5, cidOf(400)))).toBe(cidOf(400));
  });

  it.each([4, undefined])('with the generation %s cannot answer with a held-back version', async (generation) => {
    expect(await servedBy(neighbour(generation, cidOf(400)))).toBe(cidOf(200));
    expect(await servedBy(neighbour(generation, cidOf(400)), { served: undefined })).toBeUndefined();
  });

  it('is not asked for a version that is outdated here', async () => {
    expect(await servedBy(neighbour(undefined, cidOf(400)), { isOutdated: true })).toBeUndefined();
  });

  it('answers with the pinned version, even if that is not known here', async () => {
    expect(await servedBy(neighbour(5, cidOf(400)), { version: cidOf(100), served: undefined })).toBe(cidOf(100));
  });
});
