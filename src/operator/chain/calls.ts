import {
  type Address,
  addressOfKey,
  type Call,
  type CertifiedStatement,
  type ChainView,
  STATEMENT_PERIODS,
} from '../../market/chain/index.ts';
import { periodAt } from '../../market/settlement/index.ts';
import type { Evidence } from '../../network/trust/index.ts';

const MAX_TURN_MS = 300_000;

/** A certified statement, and when the operator got it, in unix ms. */
export interface HeldStatement {
  readonly certified: CertifiedStatement;
  readonly since: number;
}

/** What the operator's own calls depend on. */
export interface CallWorld {
  readonly view: ChainView;
  /** Unix ms. */
  readonly now: number;
  readonly slashing: 'Report' | 'Submit';
  /** Verified double votes of members, of any owner. */
  readonly evidence: readonly Evidence[];
  readonly statements: readonly HeldStatement[];
  /** Our place among the owners, from 0, and their number. */
  readonly owners: { readonly place: number; readonly count: number };
  /** Our keys that have a deposit. */
  readonly ours: ReadonlySet<Address>;
  /** The gas account. */
  readonly account: Address;
}

/** The calls that a view asks for. They are repeated until a finalized block shows their effect. */
export const planCalls = (world: CallWorld): Call[] => [
  ...slashes(world),
  ...settlements(world),
  ...collections(world),
  ...payments(world),
];

function slashes({ view, slashing, evidence }: CallWorld): Call[] {
  if (slashing !== 'Submit') return [];
  return evidence
    .filter(({ a: { vote } }) => {
      const address = addressOfKey(vote.voter);
      const state = view.keys.find(({ key }) => key === address)?.deposit?.state;
      return vote.network === view.network && (state === 'Active' || state === 'Leaving');
    })
    .map((one) => ({ do: 'slash', evidence: one }));
}

/** Whether the chain can accept a statement of this period. The finalized block is behind, so the clock counts too. @param now unix ms */
export function isAcceptable(period: number, view: ChainView, now: number): boolean {
  const current = Math.max(view.period, periodAt(view, now));
  return period >= view.nextPeriod && period < current && current <= period + STATEMENT_PERIODS;
}

/** Owners take turns to pay for a statement. Each waits for those before it, so one that is absent only causes a delay. */
function settlements({ view, now, statements, owners: { place, count } }: CallWorld): Call[] {
  const turnMs = Math.min(MAX_TURN_MS, (view.periodSeconds * 1000) / Math.max(4, count));
  return statements
    .filter(({ certified: { statement }, since }) => {
      const ahead = (place + count - (statement.period % count)) % count;
      return isAcceptable(statement.period, view, now) && now - since >= ahead * turnMs;
    })
    .sort((a, b) => a.certified.statement.period - b.certified.statement.period)
    .map(({ certified }) => ({ do: 'settle', certified }));
}

const collections = ({ view, ours }: CallWorld): Call[] =>
  view.jobs
    .filter(({ assigned, collected }) => assigned > collected)
    .flatMap(({ id, pays }) =>
      pays
        .filter(({ key, amount, collected }) => ours.has(key) && amount > collected)
        .map(({ key }): Call => ({ do: 'collect', job: id, key })),
    );

/** The gas account is owed its bonds and its rewards for evidence. */
function payments({ view, ours, account }: CallWorld): Call[] {
  const owners = new Set(view.keys.flatMap(({ key, deposit }) => (deposit && ours.has(key) ? [deposit.owner] : [])));
  return view.owed
    .filter((one) => one.account === account || owners.has(one.account))
    .map(({ contract, account: to }) => ({ do: 'payOut', contract, account: to }));
}
