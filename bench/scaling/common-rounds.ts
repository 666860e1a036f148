/** The product's loop of common rounds on a simulated machine. Its volume is in memory, and its signatures are only charged. */
import { createHash } from 'node:crypto';
import { encode } from '../../src/lib/codec/index.ts';
import { certifiedOf } from '../../src/validator/learn/loops/common-rounds/certified.ts';
import { CommonLoop, type CommonLoopOptions } from '../../src/validator/learn/loops/common-rounds/common-loop.ts';
import type { CommonRounds } from '../../src/validator/learn/loops/common-rounds/types.ts';
import { ROUND_PART_BYTES } from '../../src/validator/member-protocols.ts';
import { VolatileDisk } from '../../test/unit/network/chunks/volatile-disk.ts';
import type { Machine } from './machine.ts';
import type { Network } from './network.ts';
import { NETWORK_PRICES } from './prices.ts';
import { priced } from './trainer.ts';
import { NETWORK, type Voter, type VoterOptions } from './voter.ts';

export interface CommonRoundsOptions
  extends Pick<VoterOptions, 'self' | 'members' | 'model' | 'trainer' | 'prices' | 'machine' | 'clock'> {
  readonly network: Network;
  readonly voter: Voter;
  readonly machineOf: (peer: string) => Machine;
  readonly roundsOf: (peer: string) => CommonRounds | undefined;
  readonly onTrained: () => void;
}

const nothing = (): undefined => undefined;
const never = (): boolean => false;

export function commonLoopOf(options: CommonRoundsOptions): CommonLoop {
  const { members, model, machine, clock, voter, onTrained } = options;
  const { certifier, run } = voter;
  const disk = new VolatileDisk();
  disk.before = (step) => (step.startsWith('sync') ? machine.onMain('messages', NETWORK_PRICES.sync) : undefined);
  const own = members.map(({ peerId, weight }) => ({ peerId, weight, name: peerId }));
  const now = (): number => clock.now;
  return new CommonLoop({
    ...{ ...learnerOf(options), ...transportOf(options), keys: keysOf(options) },
    ...{ model, run, disk, folder: '/rounds', fleet: () => ({ network: NETWORK, own, seats: undefined }) },
    ...{ sleep: clock.sleep, rest: clock.sleep, monotonic: now, now, maxBytesToAll: ROUND_PART_BYTES },
    ...{ isPaused: never, isSpent: never, isFailing: never, isConvicted: never, pinsFirst: false },
    ...{ firstAge: () => 0, countFrom: async () => undefined, rowsAge: () => 0, spentSteps: () => 0 },
    ...{
      onTrained,
      onTaken: nothing,
      onSettled: nothing,
      onFinal: nothing,
      onCollectorsFailed: nothing,
      onLie: nothing,
      warn: nothing,
    },
    newest: () => certifiedOf(voter.newest?.manifest, run),
    readVersion: () => Promise.reject(new RangeError('All validators begin before the first version.')),
    certifiedHeight: () => voter.newest?.manifest.age ?? 0,
    certify: (height) => certifier.advance(model.uid, height),
  });
}

function learnerOf({ trainer, prices, machine }: CommonRoundsOptions): Pick<CommonLoopOptions, 'learner' | 'update'> {
  const { engine } = trainer;
  const remote =
    <Given extends unknown[], Result>(work: (...given: Given) => Result) =>
    (...given: Given): Promise<Result> =>
      machine.onTrainingThread(() => {
        const { result, costs } = priced(trainer, prices, 'votes', () => work(...given));
        return { result, costs: { ...costs, messages: NETWORK_PRICES.call } };
      });
  return {
    update: remote(engine.update),
    learner: {
      code: undefined,
      ...{
        snapshot: remote(engine.snapshot),
        load: remote(engine.load),
        trainedWeights: remote(engine.trainedWeights),
      },
      ...{ validate: remote(engine.validate), score: remote(engine.score), saveTrained: remote(engine.saveTrained) },
    },
  };
}

function transportOf(
  options: CommonRoundsOptions,
): Pick<CommonLoopOptions, 'isConnected' | 'send' | 'fetchPart' | 'askCollector'> {
  const { self, machine, network, prices, machineOf, roundsOf } = options;
  const ask = async <Reply>(peer: string, bytes: number, answer: () => Reply, bytesOf: (reply: Reply) => number) => {
    await network.carry(machine, machineOf(peer), bytes, 'messages', NETWORK_PRICES.request);
    const reply = answer();
    await network.carry(machineOf(peer), machine, bytesOf(reply), 'messages', 0);
    return reply;
  };
  const sizeOf = (message: object): number => encode(message).byteLength;
  return {
    isConnected: (peer) => peer !== self.peerId,
    async send(peer, mail) {
      const attached = mail.letter?.notes.filter((note) => note.attached !== undefined).length ?? 0;
      const reply = ask(peer, sizeOf(mail), () => roundsOf(peer)?.answer(self.peerId, mail) ?? {}, sizeOf);
      if (attached > 0) void machineOf(peer).onMain('messages', attached * prices.merge);
      return reply;
    },
    async fetchPart(peer, digest, offset) {
      const part = await ask(
        peer,
        0,
        () => roundsOf(peer)?.part(self.peerId, digest, offset),
        (bytes) => bytes?.length ?? 0,
      );
      await machine.onMain('messages', prices.merge);
      return part;
    },
    askCollector: () => Promise.reject(new RangeError('These adapters are too small for collectors.')),
  };
}

function keysOf({ self, machine }: CommonRoundsOptions): CommonLoopOptions['keys'] {
  const charge = (): void => void machine.onMain('messages', NETWORK_PRICES.note);
  return {
    self: self.peerId,
    sign(bytes) {
      charge();
      return createHash('sha512').update(bytes).digest();
    },
    verify() {
      charge();
      return true;
    },
  };
}
