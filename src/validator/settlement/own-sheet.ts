import { meets, metricOf } from '../../api/index.ts';
import { encode } from '../../lib/codec/index.ts';
import {
  abandonPeriods,
  type Ledger,
  MAX_MESSAGE_BYTES,
  NEWEST_RULES,
  needsOldRows,
  type PayRules,
  type Sheet,
} from '../../market/settlement/index.ts';
import { type ChainCharter, type CharterJob, isForeign } from '../../network/membership/index.ts';
import type { SettlementComponents } from './components.ts';
import type { Voter } from './voters.ts';

/** Leaves room for the envelope of the message. */
const MAX_SHEET_BYTES = MAX_MESSAGE_BYTES - 1024;

export interface OwnSheetOptions {
  readonly chain: ChainCharter;
  readonly period: number;
  /** The period of the newest certified statement, or -1. */
  readonly certified: number;
  readonly rules: PayRules;
  readonly ledger: Ledger;
  readonly voters: readonly Voter[];
}

/** What this validator has seen until the end of a period. */
export function ownSheet(components: SettlementComponents, options: OwnSheetOptions): Sheet {
  const { charter, state } = components;
  const { chain, period, certified, rules, ledger, voters } = options;
  const first = Math.min(Math.max(chain.nextPeriod, certified + 1), period - abandonPeriods(chain) + 1);
  const running = chain.work.filter(({ isClosed }) => !isClosed);
  const since = new Map(running.map((job) => [job.id, needsOldRows(chain, job) ? 0 : first]));
  const sheet: Sheet = {
    rows: ledger.rows(0, period).filter((row) => row.period >= (since.get(row.job) ?? Number.POSITIVE_INFINITY)),
    rules: { newest: NEWEST_RULES, inForce: rules },
    convicted: voters.flatMap((voter): Sheet['convicted'][number] | [] => {
      const { reason } = components.accusations.against(voter) ?? {};
      // The contracts count a lie in a round as a false claim.
      if (reason !== undefined) return { key: voter.key, offence: reason === 'ForgedAnswer' ? reason : 'FalseClaim' };
      return state.evidence.has(voter.stakeKey) ? { key: voter.key, offence: 'DoubleVote' } : [];
    }),
    forgers: components.forgeries.convicted(),
    members: chain.keys
      .filter(({ limit, wanted }) => limit !== wanted)
      .map(({ key, wanted }) => ({ key, limit: wanted })),
    done: running.filter((job) => hasReachedTarget(job, components)).map(({ id }) => id),
    unexposed: voters
      .filter((voter) => isForeign(charter() ?? {}, voter) && voter.addresses.length === 0)
      .map(({ key }) => key),
  };
  // The oldest periods matter least: they are settled, unless statements have failed for long.
  let { rows } = sheet;
  while (rows.length > 0 && encode({ ...sheet, rows }).length > MAX_SHEET_BYTES)
    rows = rows.slice(Math.ceil(rows.length / 8));
  return { ...sheet, rows };
}

/** By this validator's own measurement, so that no other can keep a job running with a wrong report. */
function hasReachedTarget({ model: uid }: CharterJob, { tasks, learning, versions }: SettlementComponents): boolean {
  const task = uid === undefined ? undefined : tasks.get(uid);
  const target = task?.model.spec.learning.target;
  if (task === undefined || target === undefined || versions.stored.newest(task.model.uid) === undefined) return false;
  if (learning.pause.state(task.model.uid) === 'paused') return true;
  const { best } = versions.reports.of(task.model);
  return meets(target, best === undefined ? metricOf(task.progress, target.metric) : best.metrics?.[target.metric]);
}
