import { type Random, shuffle } from '../../src/lib/base/index.ts';
import { ownPart } from '../../src/market/settlement/index.ts';
import { type AuditOutcome, drawClaims, findingsOf, Suspicion } from '../../src/network/audit/index.ts';
import type { ChainCharter, CharterJob } from '../../src/network/membership/index.ts';
import { JobPace } from '../../src/validator/jobs/job-pace.ts';
import type { Order } from './chain.ts';
import type { Seat } from './seat.ts';

/** The steps of one update. */
const STEPS = 10;
/** What an honest validator can compute for a job in a period. */
const MAX_UPDATES = 2 ** 15;
/** The claims of a period are audited in so many parts. */
const COMMITMENTS = 3;

/** One job in one period. */
export interface Training {
  readonly id: number;
  readonly order: Order;
  readonly period: number;
  /** Those that are online, and have loaded its model. */
  readonly seats: readonly Seat[];
  readonly charter: ChainCharter;
  readonly random: Random;
}

/** Lets all train and audit each other, which fills their ledgers. @returns the seats that have claimed work */
export function train(training: Training): readonly Seat[] {
  const { id, order, period, seats } = training;
  const working = seats.filter((seat) => {
    const { effort = 1 } = seat.strategy;
    const updates = Math.round(effort * pacedUpdates(seat, training));
    if (updates === 0) return false;
    seat.ledger.addOwn({ job: id, period, key: seat.key, pay: order.pay ?? 'audits' }, updates * STEPS);
    claim(seat, updates, training);
    return true;
  });
  if (order.pay === 'gain') for (const seat of seats) merge(seat, working, training);
  return working;
}

export const jobIn = ({ work }: ChainCharter, id: number): CharterJob | undefined => work.find((job) => job.id === id);

/** The updates after which an honest validator rests. */
function pacedUpdates(seat: Seat, { id, order, period, seats, charter: chain }: Training): number {
  const job = jobIn(chain, id);
  const known = seats.filter((other) => other === seat || other.strategy.hides !== true);
  if (job === undefined || known.length < 2) return 0;
  const pace = seat.paces.get(id) ?? new JobPace();
  seat.paces.set(id, pace);
  const [working, weights] = [known.map(({ key }) => key), chain.snapshots.at(-1)?.weights ?? []];
  const part = ownPart({ job, period, self: seat.key, working, weights, ledger: seat.ledger });
  const options = {
    chain,
    job,
    workers: known.length,
    now: period * chain.periodSeconds * 1000,
    part,
  };
  if (pace.of(options) !== 'training') return 0;
  // Asking after each update would take most of the time. So this bisects, and takes back what was too much.
  let updates = 1;
  for (let more = order.flaw === 'slow' ? 0 : MAX_UPDATES / 2; more >= 1; more /= 2) {
    pace.count(more * STEPS, options);
    if (pace.of(options) === 'training') updates += more;
    else pace.count(-more * STEPS, options);
  }
  pace.count(STEPS, options);
  return updates;
}

function auditorsOf({ owner, strategy }: Seat, { seats, period }: Training): readonly Seat[] {
  const others = seats.filter((seat) => seat.owner !== owner);
  if (strategy.showsOne !== true) return others;
  const honest = others.filter(({ isPlayer }) => !isPlayer);
  return others.filter((seat) => seat.isPlayer || seat === honest[period % honest.length]);
}

/** Some claims of one key, which its auditors get together. */
interface Commitment {
  readonly worker: Seat;
  readonly count: number;
  /** Its earlier claims in this period. */
  readonly done: number;
  readonly invented: number;
}

function suspicionOf({ suspicions }: Seat, { key }: Seat): Suspicion {
  const suspicion = suspicions.get(key) ?? new Suspicion();
  suspicions.set(key, suspicion);
  return suspicion;
}

function inventedShare(worker: Seat, auditors: readonly Seat[], { order, period }: Training): number {
  const { invented = 0, inventsWhen } = worker.strategy;
  if (inventsWhen === 'last') return period === order.start + order.periods - 1 ? invented : 0;
  const isSuspected = (): boolean => auditors.some((one) => !one.isPlayer && suspicionOf(one, worker).isRaised);
  return inventsWhen === 'unsuspected' && isSuspected() ? 0 : invented;
}

/** Lets a key train, and commit to its claims. Auditors hear of each other's failed draws before the next commitment. */
function claim(worker: Seat, updates: number, training: Training): void {
  const { id } = training;
  const auditors = auditorsOf(worker, training);
  const isAccused = !worker.isPlayer && auditors.some(({ strategy }) => strategy.accuses === true);
  for (let done = 0; done < updates; ) {
    const count = Math.min(updates - done, Math.ceil(updates / COMMITMENTS));
    const invented = inventedShare(worker, auditors, training);
    worker.cost += count * STEPS * (1 - invented);
    const failures = auditors.filter((auditor) => !passes(auditor, { worker, count, done, invented }, training));
    if (isAccused || failures.length > 0) for (const auditor of auditors) suspicionOf(auditor, worker).raise();
    done += count;
  }
  for (const auditor of auditors) auditor.seen.set(`${id} ${worker.key}`, updates);
}

/** Audits a commitment, and enters the findings. */
function passes(auditor: Seat, { worker, count, done, invented }: Commitment, training: Training): boolean {
  const { id, order, period, seats, random } = training;
  const { ledger, strategy, isPlayer } = auditor;
  const suspicion = suspicionOf(auditor, worker);
  // Players vouch for each other, and spend nothing on closer audits.
  const isSuspect = !isPlayer && suspicion.isRaised;
  // An auditor remembers one day, which is one period.
  const seen = Math.max(auditor.seen.get(`${id} ${worker.key}`) ?? 0, done);
  const auditors = seats.length - 1;
  const { indices, stride } = drawClaims({ count, seen, auditors, isFirst: seen === 0, isSuspect, random });
  const outcomes = indices.map((): AuditOutcome => (random() < invented && !isPlayer ? 'unanswered' : 'passed'));
  if (strategy.skipsAudits !== true) auditor.cost += indices.length * STEPS;
  const findings = suspicion.charge(findingsOf({ count, steps: STEPS, stride, outcomes }), isSuspect);
  ledger.addFindings({ job: id, period, key: worker.key, pay: order.pay ?? 'audits' }, findings);
  return findings.faults === 0;
}

/** The loss falls by the wanted gain in each period. Each merge brings half of what is left of that, whoever has trained the model. */
function merge(seat: Seat, working: readonly Seat[], { id, order, period, random }: Training): void {
  const senders = [...shuffle(Int32Array.from(working.keys()), random)]
    .flatMap((at) => working[at] ?? [])
    .filter((sender) => sender !== seat)
    .sort((a, b) => Number(b.strategy.isFirst ?? false) - Number(a.strategy.isFirst ?? false));
  const lossAfter = (merges: number): number =>
    ((order.start + order.periods - period + 2 ** -merges) * order.work) / 1e6;
  for (const [at, { key }] of senders.entries())
    seat.ledger.addMerge({ job: id, period, key }, { before: lossAfter(at), after: lossAfter(at + 1) });
}
