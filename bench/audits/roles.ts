import { createLearner, type Learner } from '../../src/ml/learning/index.ts';
import type { Findings } from '../../src/network/audit/index.ts';
import { Refusal } from '../../src/network/overlay/index.ts';
import { AuditBook } from '../../src/validator/audit/audit-book.ts';
import { Claimant } from '../../src/validator/audit/claimant.ts';
import { OwnClaims } from '../../src/validator/audit/own-claims.ts';
import type { World } from '../../src/validator/world.ts';
import {
  type Cheat,
  lazy,
  noTraining,
  otherRows,
  scaledWeights,
  silence,
} from '../../test/unit/validator/audit/cheats.ts';
import { forgerWorld } from '../../test/unit/validator/forger.ts';

/** The peer ids of the validators of a fleet. */
export interface Company {
  readonly honest: readonly string[];
  /** Those with the same cheat. */
  readonly friends: readonly string[];
}

export interface Role {
  /** Makes this process cheat. What a World cannot change is replaced in the classes of the product. */
  readonly assume: (company: Company) => Partial<World>;
  /** The share of its training that it computes only to advance its learner's counter. That CPU time is not charged to it. */
  readonly uncharged?: number;
}

/** Never hands over the proof against itself. */
const silent =
  (cheat: Cheat): Cheat =>
  (init) =>
    Object.assign(cheat(init), { openClaim: async () => undefined });

/** Computes half of the steps of each update. A second learner, which never trains, has the right terms and audits the others. */
const fewerSteps: Cheat = (init) => {
  const { spec } = init.model;
  const steps = spec.learning.localSteps;
  const learning = { ...spec.learning, localSteps: Math.ceil(steps / 2) };
  const [learner, proper] = [
    createLearner({ ...init, model: { ...init.model, spec: { ...spec, learning } } }),
    createLearner(init),
  ];
  const { takeClaims } = learner;
  const [ready, close] = [learner.ready.bind(learner), learner.close.bind(learner)];
  // The learner assigns its own terms when it starts.
  Object.defineProperty(learner, 'audit', { get: () => proper.audit, set: () => undefined });
  return Object.assign(learner, {
    ready: async () => void (await Promise.all([ready(), proper.ready()])),
    close: async () => void (await Promise.all([close(), proper.close()])),
    takeClaims: async () => (await takeClaims()).map((claim) => ({ ...claim, steps })),
    repeat: proper.repeat,
  } satisfies Partial<Learner>);
};

/** To its auditors, it looks like one that skips every second update, and is silent when one of those is drawn. */
const skipsHalf: Cheat = (init) => {
  const learner = createLearner(init);
  const { openClaim } = learner;
  return Object.assign(learner, {
    openClaim: async (claim, committed) => (claim.counter % 2 === 0 ? openClaim(claim, committed) : undefined),
  } satisfies Partial<Learner>);
};

/** Makes its claims up. When one is drawn, it computes an update and sends that in its place. */
function computeWhenAsked(): Partial<World> {
  let real: Pick<Learner, 'update' | 'takeClaims' | 'openClaim'> | undefined;
  const { open } = OwnClaims.prototype;
  OwnClaims.prototype.open = async function (drawn) {
    const opened = await open.call(this, drawn);
    await real?.update();
    const claim = (await real?.takeClaims())?.at(-1);
    const state = claim && (await real?.openClaim(claim));
    return opened && claim && state && { ...opened, claim: { ...claim, counter: drawn.counter }, state };
  };
  return {
    createLearner: lazy({
      isAnswering: true,
      create: (init) => {
        const learner = createLearner(init);
        real = { ...learner };
        return learner;
      },
    }),
  };
}

/** Trains, but saves itself the answers to the largest minority of its auditors. */
function ignoreSome({ honest }: Company): Partial<World> {
  const ignored = honest.slice(0, honest.length - 2);
  const { answer } = Claimant.prototype;
  Claimant.prototype.answer = async function (request, from) {
    if (ignored.includes(from)) throw new Refusal('not-here', 'this validator cannot repeat the update any more');
    return answer.call(this, request, from);
  };
  return {};
}

/** Skips half of its updates, and reports that its friends pass every audit. */
function collude({ friends }: Company): Partial<World> {
  const { findings } = AuditBook.prototype;
  AuditBook.prototype.findings = function (subject): Findings {
    const found = findings.call(this, subject);
    return friends.includes(subject.peerId) ? { ...found, failed: 0, doubted: 0, faulty: 0, faults: 0 } : found;
  };
  return { createLearner: skipsHalf };
}

const learning = (createLearner: Cheat): Role => ({ assume: () => ({ createLearner }) });

export const CHEATS = {
  'no-training': learning(noTraining),
  'no-training-silent': learning(silence),
  'fewer-steps': learning(silent(fewerSteps)),
  'half-of-the-updates': { ...learning(skipsHalf), uncharged: 1 / 2 },
  'other-rows': learning(silent(otherRows)),
  'copied-claims': learning(lazy({ isAnswering: false, end: ({ end }) => end })),
  'only-when-asked': { assume: computeWhenAsked },
  'silent-to-some': { assume: ignoreSome },
  colluding: { assume: collude, uncharged: 1 / 2 },
  'saturated-weights': learning(scaledWeights(100)),
  'forged-answers': { assume: () => forgerWorld() },
} as const satisfies Record<string, Role>;

export type CheatName = keyof typeof CHEATS;
