import type { ChainCharter } from '../../network/membership/index.ts';
import type { Accounts, Address, Attestation, Member, Verdict } from '../chain/index.ts';
import type { Electorate } from './electorate.ts';
import type { PayRules, Sheet } from './sheet.ts';

/** A statement without the digest of its accounts. */
export interface Draft extends Accounts {
  readonly members: readonly Member[];
  readonly verdicts: readonly Verdict[];
}

/** A validator that can have a deposit. */
export interface Worker {
  readonly key: Address;
  /** In a joint network. */
  readonly owner?: string | undefined;
}

/** What a voter knows when it drafts or checks the statement of `electorate.period`. */
export interface Facts {
  /** From its own charter, which may lag behind those of others. */
  readonly chain: ChainCharter;
  readonly electorate: Electorate;
  readonly workers: readonly Worker[];
  /** Whether one validator audits another one of a single owner. In a large fleet, only some do. */
  readonly isPaired: (auditor: Address, audited: Address) => boolean;
  /** By the key of the author. */
  readonly sheets: ReadonlyMap<Address, Sheet>;
  /** The certified statements of earlier periods, oldest first. Those from `chain.nextPeriod` on have not arrived. */
  readonly earlier: readonly { readonly period: number; readonly accounts: Accounts }[];
  /** The versions that it would attest. */
  readonly versions: readonly Attestation[];
  /** See `rulesOf`. Default: the newest. */
  readonly rules?: PayRules;
}

/** The authors of the sheets that say something. */
export const whoSays = ({ sheets }: Pick<Facts, 'sheets'>, says: (sheet: Sheet) => boolean): readonly Address[] =>
  [...sheets].flatMap(([author, sheet]) => (says(sheet) ? [author] : []));

export const byKey = (a: { readonly key: Address }, b: { readonly key: Address }): number => (a.key < b.key ? -1 : 1);
