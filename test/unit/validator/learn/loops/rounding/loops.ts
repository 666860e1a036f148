/** Each way in which weights travel, with its real loop and its real messages, on the task of bowl.ts. */
import { Fleet, learningOf } from '../../../../../../bench/learning/simulator.ts';
import { difference } from '../../../../../../src/ml/learning/exchange/outer.ts';
import { Participant, type ParticipantOptions } from '../../../../../../src/ml/learning/exchange/participant.ts';
import { createStrategy, packingOf } from '../../../../../../src/ml/learning/exchange/strategies.ts';
import { MeanChange, OuterOptimizer } from '../../../../../../src/ml/learning/rounds/outer-step.ts';
import { readResult, writeResult } from '../../../../../../src/ml/learning/rounds/task-format.ts';
import { MAX_USER_PAYLOAD_BYTES } from '../../../../../../src/ml/user-protocol/index.ts';
import { Bowl, type BowlOptions, SITES } from './bowl.ts';

const UPDATES = 100;
const LENGTH = 500;

/** @returns the share of the loss that training has removed */
type Loop = (options: BowlOptions, bits: 8 | 32) => Promise<number>;

export function optionsOf(bowl: Bowl, site: number, written: object): ParticipantOptions {
  const learning = learningOf(written);
  return {
    uid: 'bowl',
    start: bowl.start,
    trainee: bowl.trainee(site),
    strategy: createStrategy(learning, bowl.layout.size),
    packing: packingOf(learning.compression),
    guard: { judge: () => ({ distance: 0, gain: 0, strength: 1 }) },
    isDrifting: () => false,
  };
}

const exchange =
  (written: object, compression: object = {}): Loop =>
  async (options, bits) => {
    const bowl = new Bowl(options, LENGTH);
    const trainees = Array.from({ length: SITES }, (_, site) => bowl.trainee(site));
    const learning = { ...written, compression: { ...compression, bits } };
    const fleet = new Fleet({ learning, trainees, start: bowl.start, seed: options.seed, partition: 'byLabel' });
    await fleet.run(UPDATES);
    fleet.stop();
    return bowl.learned(fleet.peers.map(({ participant }) => participant.own.flat));
  };

/** Only the users train. @param maxBytes a model that is larger travels with 8 bits */
const users =
  (maxBytes: number): Loop =>
  async (options, bits) => {
    const bowl = new Bowl(options, LENGTH);
    const participant = (site: number): Participant =>
      new Participant(optionsOf(bowl, site, { compression: { bits } }));
    const [validator, all] = [participant(0), [0, 1].map(participant)];
    for (let update = 0; update < UPDATES; update++) {
      for (const user of all) {
        user.adopt(validator.frame(maxBytes));
        user.update();
        validator.blend(user.frame(maxBytes), { maxShare: 0.25 });
      }
    }
    return bowl.learned([validator.own.flat]);
  };

/** The results of workers always have 16 bits. With 32, they are taken as they were computed. */
const workers: Loop = async (options, bits) => {
  const bowl = new Bowl(options, LENGTH);
  const [{ layout }, size] = [bowl, { rows: 1, steps: 1 }];
  const outer = new OuterOptimizer(layout);
  let weights = bowl.start;
  for (let update = 0; update < UPDATES; update++) {
    const [own, change] = [0, 1].map((site) => difference(bowl.trained(weights, site), weights)) as [
      Float32Array,
      Float32Array,
    ];
    const mean = new MeanChange(layout, { ...size, change: own });
    mean.add({
      ...size,
      change: bits === 32 ? change : (readResult(writeResult(change), layout.size) as Float32Array),
    });
    weights = outer.step(mean.flat, 2).map((step, at) => weights[at]! + step);
  }
  return bowl.learned([weights]);
};

export const LOOPS: Readonly<Record<string, Loop>> = {
  gossip: exchange({}),
  'gossip with all': exchange({ fanout: 3, merge: 'pooled' }),
  'gossip with takeovers': exchange({ merge: 'limited', mergeLimit: 1 }),
  'gossip in parts': exchange({}, { partitions: 4 }),
  outer: exchange({ strategy: 'outer' }),
  federated: exchange({ strategy: 'federated' }),
  grouped: exchange({ strategy: 'grouped' }),
  users: users(MAX_USER_PAYLOAD_BYTES),
  // Larger outliers need floats, so they get a warning here.
  'users of a large model': (options, bits) => users(0)({ ...options, outlier: Math.min(options.outlier, 10) }, bits),
  workers,
};
