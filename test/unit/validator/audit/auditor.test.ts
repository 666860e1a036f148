import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { LearnerStoppedError } from '../../../../src/ml/learning/index.ts';
import {
  type Commitment,
  decodeCommitment,
  encodeCommitment,
  type FalseClaim,
  MAX_COMMITTED_CLAIMS,
  signCommitment,
  verifyOpening,
} from '../../../../src/network/audit/index.ts';
import { Refusal, RequestError } from '../../../../src/network/overlay/index.ts';
import { AuditBook } from '../../../../src/validator/audit/audit-book.ts';
import { audited } from '../../../../src/validator/audit/audited-task.ts';
import { Auditor } from '../../../../src/validator/audit/auditor.ts';
import { Claimant } from '../../../../src/validator/audit/claimant.ts';
import { checkFalseClaim, type ExamineOptions, examine } from '../../../../src/validator/audit/examine.ts';
import { AUDIT_PROTOCOL } from '../../../../src/validator/audit/protocol.ts';
import { handlers } from '../../network/overlay/handlers.ts';
import { peer, silent } from '../fixtures.ts';
import {
  CHARTER,
  IDENTITY,
  MODEL,
  RIGHT,
  ScriptedLearner,
  SENDER,
  STAKE_KEY,
  STEPS,
  TERMS,
  taskOf,
} from './fixtures.ts';

const WRONG = { verdict: 'wrong', what: 'other weights' } as const;
const subject = { peerId: SENDER.peerId, model: MODEL.uid };

/** A validator and its only auditor, with a simulated clock and no network. */
function pair(overrides: Partial<ExamineOptions> = {}, charter = CHARTER) {
  const clock = { now: 0 };
  const monotonic = () => clock.now;
  const [sender, own] = [new ScriptedLearner(), new ScriptedLearner()];
  const spec = { generation: MODEL.generation };
  const taskWith = (learner: ScriptedLearner) => ({ ...taskOf(learner), model: { ...MODEL, ...spec } });
  const claimant = new Claimant({
    identity: IDENTITY,
    task: () => taskWith(sender),
    runOf: () => 7,
    signer: () => ({ network: CHARTER.network, stakeKey: STAKE_KEY }),
    isAuditor: (from) => from !== peer(9),
    auditors: () => 1,
    monotonic,
    onAnswer: () => undefined,
  });
  const served = handlers();
  claimant.answerAuditors(served, { track: (answer) => answer });
  const accused: FalseClaim[] = [];
  const outcomes: string[] = [];
  const examining: ExamineOptions = {
    request: (to, protocol, bytes) =>
      served.call(AUDIT_PROTOCOL, bytes, peer(1)).catch((error: Refusal) => {
        throw new RequestError('refused', { peer: to, protocol, code: error.code }, error.message);
      }),
    mayTrainOn: (_, { of }) => of === 2,
    isUsualNorm: async (norm) => norm < 2,
    accuse: async (accusation) => void accused.push(accusation),
    sleep: async () => undefined,
    monotonic,
    ...overrides,
  };
  const book = new AuditBook(monotonic);
  const note = (_: string, outcome: string) => void outcomes.push(outcome);
  const auditor = new Auditor({
    charter: () => charter,
    roles: { partner: () => SENDER, auditorsOf: () => 1 },
    isConvicted: () => false,
    task: () => taskWith(own),
    book,
    examine: (sample, signal) => examine(sample, examining, signal),
    random: seeded(1),
    monotonic,
    on: { commitment: note, audit: note, failure: () => undefined },
    log: silent,
  });
  /** Two seconds pass, in which the validator trains. */
  const commit = async (...training: Parameters<ScriptedLearner['train']>): Promise<Uint8Array> => {
    clock.now += 2000;
    sender.train(...training);
    await claimant.take(MODEL.uid);
    return claimant.commitment(MODEL.uid)!;
  };
  const hear = (commitment: Uint8Array, charterSeq = CHARTER.seq) =>
    auditor.onReport(SENDER.peerId, {
      charterSeq,
      models: [{ uid: MODEL.uid, age: 0, loss: null, accuracy: null, divergence: null, commitment }],
    });
  return {
    clock,
    spec,
    sender,
    own,
    claimant,
    auditor,
    examining,
    served,
    accused,
    outcomes,
    commit,
    hear,
    found: () => book.findings(subject),
  };
}

const signedWith = (bytes: Uint8Array, change: Partial<Commitment>): Uint8Array =>
  encodeCommitment(signCommitment({ ...decodeCommitment(bytes).commitment, ...change }, IDENTITY));

describe('an auditor', () => {
  it('counts each claim once, although commitments overlap and three reports in a row are lost', async () => {
    const { commit, hear, found } = pair();
    for (let report = 0; report < 13; report++) {
      const commitment = await commit(10);
      if (report % 4 === 0) await Promise.all([hear(commitment), hear(commitment)]);
    }
    expect(found()).toMatchObject({ claimed: 130 * STEPS, failed: 0 });
    expect(found().audited).toBeGreaterThan(0);
  });

  it('goes on counting when the spec changes and the learners keep running', async () => {
    const { commit, hear, found, spec } = pair();
    await hear(await commit(1));
    spec.generation++;
    await hear(await commit(5));
    expect(found().updates).toBe(6);
  });

  it('does not count claims that were withheld from it', async () => {
    const { commit, hear, found } = pair();
    for (let report = 0; report < 9; report++) await commit(10);
    await hear(await commit(10));
    expect(found().updates).toBe(40);
  });

  it.each<[string, Partial<Commitment>, string]>([
    ['another stake key', { stakeKey: `03${'b'.repeat(64)}` }, 'invalid'],
    ['another peer id', { validator: peer(3) }, 'invalid'],
    ['another network', { network: 'test/other' }, 'invalid'],
    ['another model', { model: 'other' }, 'invalid'],
    ['another generation', { generation: 2 }, 'incomparable'],
    ['other rows', { terms: { ...TERMS, rows: 'f'.repeat(64) } }, 'incomparable'],
    ['an earlier run', { run: 6, first: 100 }, 'repeated'],
  ])('does not count a commitment with %s', async (_, change, outcome) => {
    const { commit, hear, found, outcomes } = pair();
    await hear(await commit(1));
    await hear(signedWith(await commit(5), change));
    expect([found().updates, outcomes.at(-1)]).toEqual([1, outcome]);
  });

  it('does not count a commitment that is malformed or not signed', async () => {
    const { commit, hear, outcomes } = pair();
    await hear(encodeCommitment({ ...decodeCommitment(await commit(5)), signature: new Uint8Array(64) }));
    await hear(Uint8Array.of(1, 2, 3));
    expect(outcomes).toEqual(['invalid', 'invalid']);
  });

  it('leaves claims for later while their validator has a newer charter', async () => {
    const { commit, hear, found } = pair();
    await hear(await commit(5), CHARTER.seq + 1);
    expect(found().updates).toBe(0);
    await hear(await commit(5));
    expect(found().updates).toBe(10);
  });

  it('counts no more claims than the spec allows in the time, and draws few of them', async () => {
    const { commit, hear, found, clock } = pair();
    const commitment = await commit(1);
    for (let run = 8; run < 18; run++) await hear(signedWith(commitment, { run, count: MAX_COMMITTED_CLAIMS }));
    expect(found().updates).toBe(150);
    clock.now += 1000;
    await hear(signedWith(commitment, { run: 20, count: MAX_COMMITTED_CLAIMS }));
    expect(found().updates).toBe(160);
    expect(found().audited).toBeLessThanOrEqual(5 * STEPS);
  });

  it('counts no claims while their draws are open, and accepts no more when many are', async () => {
    let asked = 0;
    const { commit, hear, found, outcomes } = pair({ request: () => new Promise(() => void asked++) });
    for (let report = 0; report < 20; report++) void hear(await commit(20));
    expect(outcomes.at(-1)).toBe('limited');
    expect(asked).toBeLessThan(16);
    expect(found().updates).toBeLessThan(100);
  });

  it('accuses a validator whose claim is wrong twice, with an opening that anybody can verify', async () => {
    const { commit, hear, own, accused, found } = pair();
    own.verdicts = [WRONG, WRONG];
    await hear(await commit(1));
    expect(accused.map(({ opening }) => verifyOpening(opening))).toEqual([true]);
    expect(found()).toMatchObject({ failed: STEPS, faults: 1 });

    const check = (...verdicts: typeof own.verdicts) => {
      own.verdicts = verdicts;
      return checkFalseClaim(audited(taskOf(own)), accused[0]!);
    };
    expect(await check(WRONG, WRONG)).toBe('proven');
    expect(await check(WRONG, RIGHT)).toBe('refuted');
    expect(await check({ verdict: 'incomparable', why: 'other data' })).toBe('undecided');
    expect(await check(new LearnerStoppedError('crashed'))).toBe('undecided');
  });

  it.each<[string, (parts: ReturnType<typeof pair>) => unknown, string]>([
    ['wrong only once', ({ own }) => own.verdicts.push(WRONG), 'passed'],
    ['refused', ({ sender }) => Object.assign(sender, { state: undefined }), 'unanswered'],
    ['incomparable', ({ own }) => own.verdicts.push({ verdict: 'incomparable', why: 'another state' }), 'invalid'],
    ['on another partition', ({ sender }) => sender.train(1, { partition: { index: 0, of: 99 } }), 'invalid'],
    ['of fewer steps', ({ sender }) => sender.train(1, { steps: 1 }), 'invalid'],
    ['without effect', ({ own }) => own.verdicts.push({ ...RIGHT, isChanged: false }), 'worthless'],
    ['of saturated weights', ({ own }) => own.verdicts.push({ ...RIGHT, norm: 1000 }), 'worthless'],
  ])('accuses nobody for a claim that is %s', async (what, prepare, outcome) => {
    const parts = pair();
    prepare(parts);
    await parts.hear(await parts.commit(/partition|steps/.test(what) ? 0 : 1));
    expect([parts.outcomes, parts.accused]).toEqual([['accepted', outcome], []]);
    expect(parts.found().failed).toBe(outcome === 'passed' ? 0 : STEPS);
  });

  it('does not accept another claim than the one that it has drawn', async () => {
    const parts: ReturnType<typeof pair> = pair({
      request: (_to, _protocol, bytes) => {
        const drawn = AUDIT_PROTOCOL.request.decode(bytes);
        return parts.served.call(
          AUDIT_PROTOCOL,
          AUDIT_PROTOCOL.request.encode({ ...drawn, counter: drawn.counter ^ 1 }),
          peer(1),
        );
      },
    });
    await parts.hear(await parts.commit(2));
    expect(new Set(parts.outcomes)).toEqual(new Set(['accepted', 'invalid']));
  });

  it('counts nothing if its own learner ends during an audit', async () => {
    const { commit, hear, own, found } = pair();
    own.verdicts = [new LearnerStoppedError('crashed')];
    await hear(await commit(1));
    expect(found()).toMatchObject({ claimed: 0, failed: 0 });
  });
});

describe('a validator that is audited', () => {
  async function asked() {
    const parts = pair();
    const { root } = decodeCommitment(await parts.commit(3)).commitment;
    const ask = (from: string, request = AUDIT_PROTOCOL.request.encode({ model: MODEL.uid, root, counter: 1 })) =>
      parts.served.call(AUDIT_PROTOCOL, request, from).then(
        () => 'opened',
        (error: unknown) => (error instanceof Refusal ? error.code : error),
      );
    return { ...parts, root, ask };
  }

  it('computes nothing for strangers, malformed requests and unknown claims', async () => {
    const { ask, root, sender } = await asked();
    expect(await ask(peer(9))).toBe('not-allowed');
    expect(await ask(peer(1), Uint8Array.of(0xff))).toBe('malformed');
    expect(await ask(peer(1), AUDIT_PROTOCOL.request.encode({ model: MODEL.uid, root, counter: 3 }))).toBe('not-here');
    expect(sender.calls.opened).toBe(0);
  });

  it('limits each auditor on its own, until it has made more claims', async () => {
    const { ask, commit } = await asked();
    const answers = await Promise.all(Array.from({ length: 100 }, () => ask(peer(1))));
    expect([answers.indexOf('busy'), answers.at(-1)]).toEqual([32, 'busy']);
    expect(await ask(peer(2))).toBe('opened');
    await commit(10);
    expect([await ask(peer(1)), await ask(peer(1))]).toEqual(['opened', 'busy']);
  });

  it('repeats an update once for all auditors that wait for it', async () => {
    const { ask, sender } = await asked();
    expect(await Promise.all([1, 2, 3].map((one) => ask(peer(one))))).toEqual(['opened', 'opened', 'opened']);
    expect(sender.calls.opened).toBe(1);
  });

  it('loses no claim if its reports are 10 s apart, its claims come just after each, and every other one is lost', async () => {
    const { clock, sender, claimant, hear, found } = pair();
    for (let report = 0; report < 6; report++) {
      sender.train(3);
      await claimant.take(MODEL.uid);
      clock.now += 10_000;
      const commitment = claimant.commitment(MODEL.uid)!;
      if (report % 2 === 1) await hear(commitment);
    }
    expect(found()).toMatchObject({ updates: 18, failed: 0 });
  });

  it('answers a busy auditor that draws a minute late', async () => {
    const { commit, hear, found } = pair();
    const late = await commit(3);
    for (let report = 0; report < 30; report++) await commit(0);
    await hear(late);
    expect(found()).toMatchObject({ updates: 3, failed: 0 });
  });

  it('stops sending a commitment before the states of its claims are dropped', async () => {
    const { commit } = await asked();
    expect([await commit(0), await commit(0), await commit(0)]).not.toContain(undefined);
    expect(await commit(0)).toBeUndefined();
  });
});

it('an answer that a busy machine gives only after two timeouts costs no credit', async () => {
  const { commit, hear, found, examining, clock } = pair();
  const { request } = examining;
  let timeouts = 0;
  const slowly: ExamineOptions['request'] = async (to, protocol, ...rest) => {
    const answer = await request(to, protocol, ...rest);
    if (timeouts++ >= 2) return answer;
    clock.now += AUDIT_PROTOCOL.timeoutMs;
    await commit(1);
    throw new RequestError('timeout', { peer: to, protocol }, 'no answer');
  };
  Object.assign(examining, { request: slowly });
  await hear(await commit(1));
  expect(found()).toMatchObject({ audited: STEPS, failed: 0 });
});

it.each([
  ['a job', { ...CHARTER, chain: { work: [{ model: MODEL.uid }] } as never }, 8],
  ['another Model', CHARTER, 1],
])('a false word of another auditor about %s costs no credit', async (_, charter, percent) => {
  const { commit, hear, found, auditor } = pair({}, charter);
  for (let report = 0; report < 20; report++) await hear(await commit(20));
  const before = found().audited;
  const audits = [{ ...subject, claimed: 10, audited: 10, failed: 10 }];
  await auditor.onReport(peer(1), { charterSeq: CHARTER.seq, models: [], audits });
  for (let report = 0; report < 50; report++) await hear(await commit(20));
  expect(found()).toMatchObject({ claimed: 1400 * STEPS, failed: 0 });
  expect(Math.round((found().audited - before) / STEPS / 10)).toBe(percent);
});

it.each([
  ['the end of a job', { chain: { work: [{ model: MODEL.uid, isClosed: true }] } }, 0],
  ['a new spec', { models: [{ ...MODEL, generation: MODEL.generation + 1 }] }, 0],
  ['a rollback', { models: [{ ...MODEL, rollback: { done: [{ number: 1 }] } }] }, 0],
  ['any other charter', { seq: CHARTER.seq + 1 }, STEPS],
])('a draw that is refused just before %s counts only if the training goes on', async (_, change, steps) => {
  const charter = { ...CHARTER };
  const { commit, hear, found, sender } = pair({ sleep: async () => void Object.assign(charter, change) }, charter);
  const commitment = await commit(1);
  sender.openClaim = () => Promise.reject(new LearnerStoppedError('stopped'));
  await hear(commitment);
  expect(found()).toMatchObject({ claimed: steps, failed: steps });
});
