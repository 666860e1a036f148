import type { Random } from '../../src/lib/base/random.ts';
import { lineTo } from '../../src/ml/learning/exchange/curvature.ts';
import { encodeFrame } from '../../src/ml/learning/exchange/frame.ts';
import { packingOf } from '../../src/ml/learning/exchange/strategies.ts';
import { learnerOf, type Peer, type SimulatedLearner } from './simulator.ts';

/** A malicious validator, which takes part like others and knows all honest models. */
export type Attack = (self: Peer, fleet: readonly Peer[], random: Random) => SimulatedLearner;

/** An attacker that sends manipulated weights with its real age. */
const sending =
  (craft: (own: Float32Array, honest: () => readonly Float32Array[], random: Random) => Float32Array): Attack =>
  (self, fleet, random) => ({
    ...learnerOf(self.participant),
    message: async () => {
      const { flat, age } = self.participant.own;
      const honest = () => fleet.filter(({ isHonest }) => isHonest).map(({ participant }) => participant.own.flat);
      const weights = craft(flat, honest, random);
      return encodeFrame('simulated', { way: 'peer', age, weights }, self.layout, packingOf({ bits: 32 }));
    },
  });

/** Attacks on a fleet that trains softmax models. */
export const ATTACKS = {
  /** The negated weights, times four. */
  'sign flip x4': sending((own) => own.map((w) => -4 * w)),
  /** Noise with three times the norm of the model. */
  noise: sending((own, _, random) => {
    const size = 3 * Math.sqrt(own.reduce((sum, w) => sum + w * w, 0) / own.length);
    return own.map((w) => w + size * normal(random));
  }),
  /** "A little is enough" (Baruch et al. 2019): as far from the honest mean as an honest model could be. */
  ALIE: sending((_, honest) => {
    const { mean, deviation } = moments(honest());
    return mean.map((m, i) => m - 1.5 * (deviation[i] as number));
  }),
  /** Inner product manipulation (Xie et al. 2020): the negated honest mean, times one half. */
  IPM: sending((_, honest) => moments(honest()).mean.map((m) => -0.5 * m)),
  /** Trains on wrong labels, which are set in its data. */
  'label roll': (self) => learnerOf(self.participant),
  /** Sends its model of the fifth update as if it were new. */
  replay: (self) => {
    let old: Float32Array | undefined;
    let updates = 0;
    return {
      ...learnerOf(self.participant),
      update: async () => {
        if (updates++ === 5) old = self.participant.own.flat.slice();
        return self.participant.update();
      },
      message: async () => {
        const { flat, age } = self.participant.own;
        const message = { way: 'peer', age, weights: old ?? flat } as const;
        return encodeFrame('simulated', message, self.layout, packingOf({ bits: 32 }));
      },
    };
  },
  /** Sends the last received model as its own. */
  copy: (self) => {
    let received: Uint8Array | undefined;
    const own = learnerOf(self.participant);
    return {
      ...own,
      merge: (bytes, sender) => {
        received = bytes;
        return own.merge(bytes, sender);
      },
      message: async (way) => received ?? own.message(way),
    };
  },
  /** Never trains. */
  'free rider': (self) => ({
    ...learnerOf(self.participant),
    update: async () => ({ age: self.participant.own.age, loss: 0 }),
  }),
} as const satisfies Readonly<Record<string, Attack>>;
export type AttackName = keyof typeof ATTACKS;

/** An attacker that sends honest models for its first updates. */
export const honestAtFirst = (updates: number, attack: Attack): Attack => sometimes((done) => done > updates, attack);

/** @param isAttacking gets the number of updates so far */
const sometimes =
  (isAttacking: (done: number) => boolean, attack: Attack): Attack =>
  (self, fleet, random) => {
    const attacking = attack(self, fleet, random);
    let done = 0;
    return {
      ...attacking,
      update: () => {
        done++;
        return attacking.update();
      },
      message: (way) => (isAttacking(done) ? attacking : learnerOf(self.participant)).message(way),
    };
  };

/** An attacker that is honest for this many updates, then attacks for as many, and so on. */
const onAndOff = (updates: number, attack: Attack): Attack =>
  sometimes((done) => Math.floor(done / updates) % 2 === 1, attack);

/** Multiples of an honest model's difference from the mean that are tried as a disguise. */
const DISGUISES = [0.5, 1, 1.5] as const;
const FULL_DISGUISE = 2;

/** Attacks that know `learning.clip: curvature`, and its reference set. */
export const ADAPTIVE_ATTACKS = {
  /** Adds as little of an honest model's training to ALIE as gives it half of that model's curvature. */
  'ALIE in disguise': (self, fleet, random) =>
    sending((own, honest) => {
      const models = honest();
      const { mean, deviation } = moments(models);
      const cover = models[Math.floor(random() * models.length)] ?? own;
      const centre = { flat: mean, loss: self.trainee.referenceLoss(mean) };
      const curvatureOf = (model: Float32Array): number => lineTo(model, centre, self.trainee).curvature;
      const disguised = (times: number): Float32Array =>
        mean.map((m, i) => m + times * ((cover[i] as number) - m) - 1.5 * (deviation[i] as number));
      const enough = curvatureOf(cover) / 2;
      return disguised(DISGUISES.find((times) => curvatureOf(disguised(times)) >= enough) ?? FULL_DISGUISE);
    })(self, fleet, random),
  /** All exaggerate the same honest validator. The curvature is that of real training. */
  'one class, exaggerated': sending((own, honest) => {
    const models = honest();
    const [favoured = own] = models;
    return moments(models).mean.map((m, i) => m + 1.5 * ((favoured[i] as number) - m));
  }),
  /** Earns a good reputation, and then spends it. */
  'ALIE, on and off': onAndOff(20, ATTACKS.ALIE),
} as const satisfies Readonly<Record<string, Attack>>;

function moments(models: readonly Float32Array[]): { readonly mean: Float32Array; readonly deviation: Float32Array } {
  const size = models[0]?.length ?? 0;
  const [mean, deviation] = [new Float32Array(size), new Float32Array(size)];
  for (let i = 0; i < size; i++) {
    let [sum, squares] = [0, 0];
    for (const model of models) {
      const w = model[i] as number;
      sum += w;
      squares += w * w;
    }
    const m = sum / models.length;
    mean[i] = m;
    deviation[i] = Math.sqrt(Math.max(0, squares / models.length - m * m));
  }
  return { mean, deviation };
}

function normal(random: Random): number {
  return Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
}
