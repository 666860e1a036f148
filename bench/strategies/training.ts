import { type Random, shuffle } from '../../src/lib/base/index.ts';
import { ownPart } from '../../src/market/settlement/index.ts';
import type { AuditOutcome } from '../../src/network/audit/index.ts';
import type { ChainCharter, CharterJob } from '../../src/network/membership/index.ts';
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
  /** The rules of pay that are in force. */
  readonly rules: 1 | 2;
  /** Those that are online, and have loaded its model. */
  readonly seats: readonly Seat[];
  readonly charterOf: (seat: Seat) => ChainCharter;
  readonly random: Random;
}

/** Lets all train and audit each other, which fills their ledgers. @returns the seats that have claimed work */
export function train(training: Training): readonly Seat[] {
  const { id, order, period, seats, rules } = training;
  const working = seats.filter((seat) => {
    const { effort = 1, invented = 0 } = seat.strategy;
    const updates = Math.round(effort * pacedUpdates(seat, training));
    if (updates === 0) return false;
    seat.cost += updates * STEPS * (1 - invented);
    if (rules === 2)
      seat.ledger.addOwn({ job: id, period, key: seat.key, pay: order.pay ?? 'audits' }, updates * STEPS);
    if (rules === 2 || order.pay !== 'gain')
      for (const auditor of auditorsOf(seat, training)) audit(auditor, seat, updates, training);
    return true;
  });
  if (order.pay === 'gain') for (const seat of seats) merge(seat, working, training);
  return working;
}

export const jobIn = ({ work }: ChainCharter, id: number): CharterJob | undefined => work.find((job) => job.id === id);

/** The updates after which an honest validator rests. */
function pacedUpdates(seat: Seat, { id, order, period, seats, rules, charterOf }: Training): number {
  const chain = charterOf(seat);
  const job = jobIn(chain, id);
  const known = seats.filter((other) => other === seat || other.strategy.hides !== true);
  if (job === undefined || known.length < 2) return 0;
  const pace = seat.paces.get(id) ?? new seat.code.JobPace();
  seat.paces.set(id, pace);
  const [working, weights] = [known.map(({ key }) => key), chain.snapshots.at(-1)?.weights ?? []];
  const part = () => ownPart({ job, period, self: seat.key, working, weights, ledger: seat.ledger });
  const options = {
    chain,
    job,
    workers: known.length,
    now: period * chain.periodSeconds * 1000,
    ...(rules === 2 && { part: part() }),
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

function audit(auditor: Seat, worker: Seat, updates: number, { id, order, period, seats, random }: Training): void {
  const { code, ledger, strategy } = auditor;
  const subject = `${id} ${worker.key}`;
  const before = auditor.seen.get(subject) ?? 0;
  // Players vouch for each other.
  const invented = auditor.isPlayer ? 0 : (worker.strategy.invented ?? 0);
  for (let done = 0; done < updates; ) {
    const count = Math.min(updates - done, Math.ceil(updates / COMMITMENTS));
    // An auditor remembers one day, which is one period.
    const seen = Math.max(before, done);
    const { indices, stride } = code.drawClaims({
      count,
      seen,
      auditors: seats.length - 1,
      isFirst: seen === 0,
      random,
    });
    const outcomes = indices.map((): AuditOutcome => (random() < invented ? 'unanswered' : 'passed'));
    if (strategy.skipsAudits !== true) auditor.cost += indices.length * STEPS;
    const findings = code.findingsOf({ count, steps: STEPS, stride, outcomes });
    ledger.addFindings({ job: id, period, key: worker.key, pay: order.pay ?? 'audits' }, findings);
    done += count;
  }
  auditor.seen.set(subject, updates);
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
