import crypto from 'node:crypto';
import { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Notary } from '../../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { Change } from '../../../../../../src/validator/learn/loops/common-rounds/masked/change.ts';
import { Dither } from '../../../../../../src/validator/learn/loops/common-rounds/masked/dither.ts';
import { LossNoise } from '../../../../../../src/validator/learn/loops/common-rounds/masked/loss-noise.ts';
import { bytesOf } from '../../../../../../src/validator/learn/loops/common-rounds/masked/rings.ts';
import { Turn, type TurnOptions } from '../../../../../../src/validator/learn/loops/common-rounds/masked/turn.ts';
import {
  firstState,
  type RunRules,
  sha256,
} from '../../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { WeightStore } from '../../../../../../src/validator/learn/loops/common-rounds/weights/store.ts';
import { VolatileDisk } from '../../../../network/chunks/volatile-disk.ts';
import { keysOf } from '../simulation.ts';
import { compute, type Given, privateKeyOf } from './second-implementation.ts';

const { given, expected } = JSON.parse(readFileSync('docs/reference/secure-sum-vectors.json', 'utf8')) as {
  readonly given: Given;
  readonly expected: ReturnType<typeof compute>;
};
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const flat = (tensors: Given['weights']): Uint8Array => bytesOf(Float32Array.from(tensors.flat()));

/** Lets the next turns have the keys of the file. */
function fixKeys(): void {
  const { generateKeyPairSync } = crypto;
  const keys = given.seats.map(({ privateKey }) => ({ privateKey: privateKeyOf(privateKey) }));
  Object.assign(crypto, { generateKeyPairSync: () => keys.shift() });
  syncBuiltinESMExports();
  onTestFinished(() => {
    Object.assign(crypto, { generateKeyPairSync });
    syncBuiltinESMExports();
  });
}

describe('the test vectors of the secure sum', () => {
  it('follow from the specification', () => {
    expect(compute(given)).toEqual(expected);
  });

  it('are what three seats send and compute', async () => {
    const voters = given.seats.map(({ peerId }) => ({ peerId, name: peerId, weight: 1 }));
    const group = {
      id: given.group,
      voters,
      quorum: '1/1',
      ownSeats: [],
      followers: [],
      model: '',
      run: '',
      circle: '',
      storedId: '',
    };
    const store = new WeightStore('/w', new VolatileDisk(), flat(given.weights).length);
    const last = {
      ...firstState({ digest: await store.put([flat(given.weights)]), age: 1 }, 0),
      round: 2,
      comparedAge: 0,
    };
    const rules = { steps: 1, everyAge: 1, rounds: 9, masks: { sumsTests: false } } as RunRules;
    const shapes = given.weights.map(({ length }, at) => ({ name: `${at}`, shape: [length] }));
    const [wire, failures] = [new Map<string, string>(), [] as unknown[]];
    fixKeys();
    // The vectors have no dither, which each seat draws by itself.
    const spies = [
      vi.spyOn(Change.prototype, 'surveys').mockResolvedValue([]),
      vi.spyOn(Dither.prototype, 'unitFor').mockReturnValue(0),
      vi.spyOn(LossNoise.prototype, 'addedTo').mockImplementation((losses) => losses),
    ];
    onTestFinished(() => {
      for (const spy of spies) spy.mockRestore();
    });
    const turns: Turn[] = voters.map(({ peerId: self }) => {
      const askCollector: TurnOptions['askCollector'] = async (peer, wanted, signal) => {
        const from = voters.findIndex(({ peerId }) => peerId === peer);
        const item = (await turns[from]!.answer(self, wanted, signal))!.slice();
        wire.set(`${wanted.offers} ${Object.values(wanted.item)} from ${from}`, hex(item));
        return item;
      };
      const told = {
        onChange: () => undefined,
        onError: (error: unknown) => failures.push(error),
        onFailed: (why: string) => failures.push(why),
      };
      const options = {
        group,
        self,
        rules,
        last,
        start: { state: last, isOwn: false },
        store,
        shapes,
        askCollector,
        isConnected: () => true,
        isAway: () => false,
        monotonic: () => 0,
        absentMs: 1,
        lossNoise: new LossNoise(new Uint8Array(32)),
      };
      return new Turn({ ...options, ...told } as unknown as TurnOptions, 0);
    });
    const notes = [];
    for (const [at, { peerId, rows, losses, trained }] of given.seats.entries()) {
      const own = {
        weights: await store.put([flat(trained)]),
        rows,
        losses: { result: losses.result, rival: losses.best },
      };
      turns[at]!.bring(own, { rowsAge: 0 }, () => rows);
      await new Promise(setImmediate);
      notes.push(new Notary(group, keysOf(peerId)).sign(turns[at]!.next(undefined)!));
    }
    expect(notes.map(({ envelope }) => hex(envelope.body))).toEqual(given.seats.map(({ body }) => body));
    for (const turn of turns) for (const note of notes) if (note.kind === 'masked') turn.add(note);
    await expect.poll(() => failures.length > 0 || turns.every(({ checked }) => checked)).toBe(true);

    // The first seat collects the only slice, so its own part shows in the total alone.
    const items = expected.sums.flatMap(({ parts, total }, of) =>
      parts.map(
        (part, from) =>
          [`${expected.view} ${from ? 'part' : 'total'},${of},0 from ${from}`, from ? part : total] as const,
      ),
    );
    expect([failures, wire]).toEqual([[], new Map(items)]);
    const { rows, losses, weights } = expected;
    for (const { checked } of turns)
      expect(checked?.state).toMatchObject({
        result: { digest: sha256(flat(weights)) },
        best: { loss: losses.result },
        summed: { rows },
      });
  });
});
