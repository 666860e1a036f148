/** One simulated validator: the product's loop, engine, reputation and certifier on a simulated machine. */
import { hasCommonRounds } from '../../src/api/index.ts';
import { seeded, seedOf } from '../../src/lib/base/index.ts';
import { createRouting, STEADY } from '../../src/ml/learning/index.ts';
import type { ModelReport } from '../../src/network/overlay/index.ts';
import { ReputationBook, trustInModels } from '../../src/network/trust/index.ts';
import type { CommonLoop } from '../../src/validator/learn/loops/common-rounds/common-loop.ts';
import { ExchangeLoop, type ExchangeLoopOptions } from '../../src/validator/learn/loops/gossip/exchange-loop.ts';
import { EVALUATE_MS } from '../../src/validator/learn/measuring/evaluation-turns.ts';
import type { Exchanging } from '../../src/validator/training-gate.ts';
import { commonLoopOf } from './common-rounds.ts';
import type { Machine, Use } from './machine.ts';
import type { Network } from './network.ts';
import { NETWORK_PRICES } from './prices.ts';
import { TestPasses } from './test-passes.ts';
import { priced } from './trainer.ts';
import { Voter, type VoterOptions } from './voter.ts';

const TICK_MS = 1000;
/** The background work is charged in slices of this length, as timers would cause it. */
const BACKGROUND_MS = 50;

export interface MemberOptions extends Omit<VoterOptions, 'publish' | 'download' | 'rounds'> {
  readonly network: Network;
  /** All of the fleet, by peer id. */
  readonly fleet: ReadonlyMap<string, Member>;
}

export class Member {
  readonly machine: Machine;
  readonly voter: Voter;
  /** What the others know of it. */
  report: ModelReport | undefined;
  steps = 0;
  readonly #options: MemberOptions;
  readonly #loop: ExchangeLoop;
  /** If present, it runs in place of the other. */
  readonly #commonLoop: CommonLoop | undefined;
  readonly #passes: TestPasses;
  readonly #peers: readonly string[];

  constructor(options: MemberOptions) {
    const { self, members, model, machine, trainer, prices, network, clock } = options;
    const all = members.map(({ peerId }) => peerId);
    this.#options = options;
    this.#peers = all.filter((peer) => peer !== self.peerId);
    this.machine = machine;
    this.voter = new Voter({
      ...options,
      publish: (bytes) => this.#publish(bytes),
      rounds: () => this.#commonLoop?.common,
      download: async (peer, bytes) => {
        await network.delay();
        await network.carry(this.#member(peer).machine, machine, bytes, 'votes', NETWORK_PRICES.request);
      },
    });
    this.#passes = new TestPasses({
      self: self.peerId,
      members: () => all,
      reportOf: (peer) => this.#member(peer).report,
      monotonic: () => clock.now,
      model,
      machine,
      passMs: trainer.testTokens * prices.evaluatedToken,
      age: () => trainer.engine.age,
      best: () => this.voter.best?.cid.toString(),
    });
    const loop = this.#loopOptions(all);
    this.#loop = new ExchangeLoop(loop);
    this.#commonLoop = hasCommonRounds(model.spec)
      ? commonLoopOf({
          ...options,
          voter: this.voter,
          machineOf: (peer) => this.#member(peer).machine,
          roundsOf: (peer) => this.#member(peer).#commonLoop?.common,
          onTrained: () => {
            this.steps += model.spec.learning.localSteps;
          },
        })
      : undefined;
  }

  /** Runs until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, trainer } = this.#options;
    const every = async (milliseconds: number, act: () => unknown): Promise<void> => {
      while (!signal.aborted) await clock.sleep(milliseconds, signal).then(act, () => undefined);
    };
    const report = (): void => {
      this.report = { age: trainer.engine.age, ...this.#passes.report() } as ModelReport;
    };
    const background = (): Promise<void> => {
      const { perSecond, seconds } = NETWORK_PRICES.compiling;
      const price = NETWORK_PRICES.background + (clock.now <= 1000 * seconds ? perSecond : 0);
      return this.machine.onMain('background', (price * BACKGROUND_MS) / 1000);
    };
    report();
    await Promise.all([
      (this.#commonLoop ?? this.#loop).run(signal),
      every(EVALUATE_MS, report),
      every(TICK_MS, () => this.voter.certifier.tick()),
      every(TICK_MS, () => this.#passes.look()),
      every(BACKGROUND_MS, () => void background()),
    ]);
  }

  #member(peer: string): Member {
    return this.#options.fleet.get(peer) as Member;
  }

  #publish(bytes: Uint8Array): void {
    const { self, network } = this.#options;
    for (const peer of this.#peers.map((id) => this.#member(id)))
      void network
        .carry(this.machine, peer.machine, bytes.byteLength, 'votes', NETWORK_PRICES.gossip)
        .then(() => peer.voter.certifier.handle(bytes, self.peerId));
  }

  #loopOptions(all: readonly string[]): ExchangeLoopOptions {
    const { self, model, network, clock } = this.#options;
    const { uid } = model;
    const { learning } = model.spec;
    const { waitMilliseconds } = learning;
    const random = seeded(seedOf(`${uid}/${self.peerId}`));
    const book = new ReputationBook({ now: () => clock.now });
    return {
      learner: this.#learner(),
      routing: createRouting(learning, { self: self.peerId, uid, random, waitMilliseconds }),
      sendPolicy: STEADY,
      waitMilliseconds,
      members: () => all,
      neighbours: () => this.#peers,
      trust: (peer) => trustInModels(book, peer, this.#peers),
      ages: (sender) => this.#peers.flatMap((peer) => (peer === sender ? [] : (this.#member(peer).report?.age ?? []))),
      random,
      monotonic: () => clock.now,
      now: () => clock.now,
      sleep: clock.sleep,
      send: async (peer, message) => {
        const receiver = this.#member(peer);
        await network.carry(this.machine, receiver.machine, message.byteLength, 'messages', NETWORK_PRICES.request);
        receiver.#loop.receive(self.peerId, message);
        await network.delay();
      },
      on: {
        sent: () => undefined,
        merged: (peer, _, { gain }) => {
          if (!Number.isNaN(gain)) book.mergeEffect(peer, gain);
        },
        updated: ({ age }) => {
          this.steps += learning.localSteps;
          this.voter.certifier.advance(uid, age);
        },
      },
    };
  }

  #learner(): Exchanging {
    const { trainer, prices, machine } = this.#options;
    const { engine } = trainer;
    const call = <Result>(evaluatesFor: Use, forMessages: number, work: () => Result): Promise<Result> =>
      machine.onTrainingThread(() => {
        const { result, costs } = priced(trainer, prices, evaluatesFor, work);
        return { result, costs: { ...costs, messages: forMessages + NETWORK_PRICES.call } };
      });
    return {
      update: () => call('votes', 0, () => engine.update()),
      message: (way) => call('judging', prices.encode, () => engine.message(way)),
      merge: (bytes, sender) => call('judging', prices.merge, () => engine.merge(bytes, sender)),
    };
  }
}
