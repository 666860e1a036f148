import { describe, expect, it } from 'vitest';
import { silent } from '../../../../../src/lib/base/index.ts';
import { encode } from '../../../../../src/lib/codec/index.ts';
import { OverloadedError } from '../../../../../src/ml/inference/index.ts';
import { type Answer, type Call, Drain, Forwarder, streamForwarded } from '../../../../../src/ml/serving/index.ts';
import type { Offer } from '../../../../../src/ml/serving/routing/rank.ts';
import { RequestError, type StreamedHandler } from '../../../../../src/network/overlay/index.ts';
import { ManualClock, settled } from '../../../network/chunks/manual-clock.ts';
import { cidOf } from '../fixtures.ts';
import { tinyModel } from '../pretrained-stand.ts';

const model = tinyModel('llama', { task: 'generation' });
const call: Call = { verb: 'chat', body: '{}' };
const served = cidOf(1);
const offer = (load: Partial<Offer['load']> = {}): Offer => ({
  serves: served,
  load: { isLoaded: true, open: 0, isFull: false, ...load },
});

/** A forwarder and its one neighbour, whose streams have `events`. */
function setUp(events: () => Answer['events'] = () => [{ n: 1 }]) {
  const clock = new ManualClock();
  const drain = new Drain(clock, () => true);
  const signals: AbortSignal[] = [];
  const neighbour: { report: Offer; handler?: StreamedHandler } = { report: offer() };
  const answer = async (_uid: string, { signal }: Call): Promise<Answer> => {
    signals.push(signal!);
    return { status: 200, body: '', served, events: events() };
  };
  streamForwarded(
    {
      roleOf: (peer) => (peer === 'self' ? 'validator' : 'user'),
      handleStreamed: (_protocol, _options, handler) => Object.assign(neighbour, { handler }),
    },
    answer,
    drain,
  );
  const forwarder = new Forwarder({
    overlay: {
      peerId: 'self',
      request: async () => encode({ v: 1, answer: { status: 200, served, body: '{"events": [{"old": true}]}' } }),
      async *requestStreamed(peer, protocol, bytes, { signal }) {
        if (!neighbour.handler) throw new RequestError('refused', { peer, protocol, code: 'unsupported' }, '');
        yield* neighbour.handler(bytes, 'self', signal);
      },
    },
    peers: () => ['neighbour'],
    reportOf: () => neighbour.report,
    store: { served: () => undefined, hasHadVersion: () => false },
    signerOf: () => undefined,
    clock,
    random: () => 0,
    log: silent,
  });
  const stream = async (more: Partial<Call> = {}, waiting?: AbortSignal) =>
    (await forwarder.forward(model, { ...call, ...more }, waiting))!.events as AsyncGenerator<object>;
  return { clock, drain, signals, neighbour, forwarder, stream };
}

describe('a forwarded stream', () => {
  it('arrives event by event with the order of its keys, and can take an hour', async () => {
    const received = Promise.withResolvers<void>();
    const waiting = new AbortController();
    const { stream, clock, signals } = setUp(async function* () {
      yield { text: 'Once', a: 1 };
      await received.promise;
      yield { text: ' upon' };
    });
    const events = await stream({}, waiting.signal);
    expect(JSON.stringify((await events.next()).value)).toBe('{"text":"Once","a":1}');
    waiting.abort();
    await clock.pass(3_600_000);
    expect(signals[0]!.aborted).toBe(false);
    received.resolve();
    expect(await Array.fromAsync(events)).toEqual([{ text: ' upon' }]);
  });

  it('is cancelled when the client leaves, or when it is of the wrong version', async () => {
    const { stream, forwarder, signals } = setUp();
    const left = new AbortController();
    await stream({ signal: left.signal });
    left.abort();
    expect(await forwarder.forward(model, { ...call, cid: cidOf(2) })).toBeUndefined();
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
  });

  it("ends with the neighbour's error", async () => {
    const { stream } = setUp(function* () {
      yield {};
      throw new OverloadedError('Send fewer.');
    });
    await expect(Array.fromAsync(await stream())).rejects.toEqual(new OverloadedError('Send fewer.'));
  });

  it.each([
    ['has no end', []],
    ['is not CBOR', [Uint8Array.of(0xff)]],
    ['has an event that is no object', [encode({ event: '1' }), encode({ done: true })]],
  ])('fails if it %s', async (_what, parts) => {
    const { stream, neighbour } = setUp();
    neighbour.handler = async function* () {
      yield* [encode({ v: 1, answer: { status: 200, body: '{}', served }, isStream: true }), ...parts];
    };
    await expect(Array.fromAsync(await stream())).rejects.toThrow('has broken off');
  });

  it('fails without the receipt that was asked for', async () => {
    await expect(Array.fromAsync(await setUp().stream({ needsReceipt: true }))).rejects.toThrow('no valid receipt');
  });

  it('comes in one piece from an earlier release', async () => {
    const { stream, neighbour } = setUp();
    delete neighbour.handler;
    expect(await Array.fromAsync(await stream())).toEqual([{ old: true }]);
  });

  it('keeps a stopping neighbour alive, which takes no other', async () => {
    const { stream, forwarder, drain, clock } = setUp();
    const events = await stream();
    const stopped = drain.run(() => undefined).then(() => 'stopped');
    expect(await forwarder.forward(model, call)).toBeUndefined();
    await clock.pass(5_000);
    expect(await Promise.race([stopped, settled()])).toBeUndefined();
    await Array.fromAsync(events);
    await clock.pass(100);
    expect(await stopped).toBe('stopped');
  });

  it('is refused to a user', async () => {
    const parts = setUp().neighbour.handler!(new Uint8Array(), 'user', new AbortController().signal);
    await expect(Array.fromAsync(parts)).rejects.toMatchObject({ code: 'not-allowed' });
  });
});

describe('a completion', () => {
  const unloaded = offer({ isLoaded: false });

  it('goes to the neighbour that has the model loaded, until a burst has overloaded it', async () => {
    const { forwarder } = setUp();
    const route = () => forwarder.forwardIfCheaper(model, call, unloaded);
    const answers = await Promise.all(Array.from({ length: 5 }, route));
    expect(answers.map((answer) => answer?.status)).toEqual([200, 200, 200, 200, undefined]);
    await Array.fromAsync(answers[0]!.events!);
    expect(await route()).toMatchObject({ status: 200 });
  });

  it('stays if the neighbour serves another version', async () => {
    expect(await setUp().forwarder.forwardIfCheaper(model, call, { ...unloaded, serves: cidOf(2) })).toBeUndefined();
  });

  it('gets 429 at once if the neighbours are full', async () => {
    const { forwarder, neighbour, signals } = setUp();
    neighbour.report = offer({ isFull: true });
    expect([(await forwarder.forward(model, call))?.status, signals]).toEqual([429, []]);
  });
});
