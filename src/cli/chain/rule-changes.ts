/** Makes the changes of a proposal from flags, and describes them. Pure. */

import { usageError } from '../../client/errors.ts';
import type { Address, Bonds, ChainView, JobOrder, Penalties, Release, RuleChange } from '../../market/chain/index.ts';
import { shown } from '../../network/joint/index.ts';
import { percent, readTokens, type Token, tokens } from './amounts.ts';

export interface BondFlags {
  readonly jobBond?: string;
  readonly holdingBond?: string;
  readonly challengeFee?: string;
}

/** Shares are in basis points. */
export interface ChangeFlags extends BondFlags {
  readonly fee?: number;
  readonly firstPenalty?: number;
  readonly verdictPenalty?: number;
  readonly multiplier?: string;
  readonly order?: JobOrder;
  readonly release?: string;
  readonly digest?: string;
  readonly spend?: string;
  readonly to?: Address;
}

const NO_RELEASE: Release = { version: '', digest: `0x${'0'.repeat(64)}` };

/** @throws CommandError */
export function bondsOf(flags: BondFlags, otherwise: Bonds, token: Token): Bonds {
  const read = (flag: string, text: string | undefined) => (text === undefined ? text : readTokens(flag, text, token));
  return {
    job: read('--job-bond', flags.jobBond) ?? otherwise.job,
    holding: read('--holding-bond', flags.holdingBond) ?? otherwise.holding,
    challenge: read('--challenge-fee', flags.challengeFee) ?? otherwise.challenge,
  };
}

/** The rules in force, in the form of changes. */
export const presentRules = ({ rules }: ChainView): RuleChange[] => [
  { rule: 'fee', fee: rules.fee },
  { rule: 'penalties', penalties: rules.penalties },
  { rule: 'bonds', bonds: rules.bonds },
  { rule: 'order', order: rules.order },
  { rule: 'release', release: rules.release ?? NO_RELEASE },
];

/** What the flags change. @throws CommandError if that is nothing */
export function changesFrom(flags: ChangeFlags, view: ChainView): RuleChange[] {
  const { rules, token } = view;
  const penalties: Penalties = {
    first: flags.firstPenalty ?? rules.penalties.first,
    verdict: flags.verdictPenalty ?? rules.penalties.verdict,
    multiplier: Number(flags.multiplier ?? rules.penalties.multiplier),
  };
  const release = releaseOf(flags) ?? rules.release ?? NO_RELEASE;
  const [fee, order, bonds] = [flags.fee ?? rules.fee, flags.order ?? rules.order, bondsOf(flags, rules.bonds, token)];
  const wanted = presentRules({ ...view, rules: { fee, order, penalties, bonds, release } });
  const present = presentRules(view).map((one) => changeText(one, token));
  const changes = [...wanted.filter((one) => !present.includes(changeText(one, token))), ...spending(flags, token)];
  if (changes.length > 0) return changes;
  throw usageError('This changes no rule.', 'See the rules with `murmur govern list`, and the flags with --help.');
}

function releaseOf({ release: version, digest }: ChangeFlags): Release | undefined {
  if (digest === undefined && version === undefined) return undefined;
  if (digest === undefined && version === 'none') return NO_RELEASE;
  if (!/^\d{1,9}\.\d{1,9}\.\d{1,9}(-[\w.-]{1,30})?$/.test(version ?? '')) {
    throw usageError('--release needs a version.', 'Write it like --release 0.3.0 --digest sha256:…');
  }
  const [, digits] = /^(?:sha256:|0x)?([0-9a-f]{64})$/.exec(digest?.toLowerCase() ?? '') ?? [];
  if (digits !== undefined) return { version: version ?? '', digest: `0x${digits}` };
  throw usageError('--release needs the digest of its image.', 'Add --digest with sha256: and 64 hex digits.');
}

function spending({ spend, to }: ChangeFlags, token: Token): RuleChange[] {
  if (spend === undefined && to === undefined) return [];
  if (spend === undefined || to === undefined) throw usageError('--spend and --to belong together.', 'Give both.');
  const amount = readTokens('--spend', spend, token);
  if (amount === 0n) throw usageError('--spend is 0.', 'Write the number of tokens to send.');
  return [{ rule: 'spend', to, amount }];
}

/** What a change sets, safe to print. */
export function changeValue(change: RuleChange, token: Token): string {
  switch (change.rule) {
    case 'fee':
      return percent(change.fee);
    case 'order':
      return change.order;
    case 'penalties': {
      const { first, multiplier, verdict } = change.penalties;
      return `double vote ${percent(first)} and ${multiplier} times the slashed share, verdict ${percent(verdict)}`;
    }
    case 'bonds': {
      const { job, holding, challenge } = change.bonds;
      return `job ${tokens(job, token)}, holding ${tokens(holding, token)}, challenge ${tokens(challenge, token)}`;
    }
    case 'release': {
      const { version, digest } = change.release;
      return version === '' ? 'none' : `${shown(version, 64)}, image sha256:${digest.slice(2)}`;
    }
    case 'spend':
      return `${tokens(change.amount, token)} of the fees, to ${change.to}`;
  }
}

export const changeText = (change: RuleChange, token: Token): string => `${change.rule}: ${changeValue(change, token)}`;
