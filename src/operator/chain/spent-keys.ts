import { REASONS } from '../../api/index.ts';
import type { ChainView, Deployment } from '../../market/chain/index.ts';
import { NEW_SEATS_FIX, spentKeysText } from '../../network/joint/index.ts';
import type { ChainCharter } from '../../network/membership/index.ts';
import type { Terms } from '../agreements/terms.ts';
import { isAbout } from './deployment.ts';
import { keyAddress } from './keys.ts';
import type { Problem } from './problem.ts';

export interface NamedKey {
  readonly name: string;
  readonly stakeKey: string;
}

export interface SpentKeysWorld {
  readonly deployment: Deployment;
  readonly view: ChainView;
  /** That of the last charter. */
  readonly before: ChainCharter | undefined;
  readonly terms: Terms | undefined;
  readonly validators: readonly NamedKey[];
}

/** Refuses to begin with a deployment while a key may have signed statements for another one of the same name. */
export function spentKeysProblem({ deployment, view, before, terms, validators }: SpentKeysWorld): Problem | undefined {
  const keys = before?.network === view.network ? before.keys : [];
  // On a chain that was started again, new contracts can have the old addresses.
  if (isAbout(before, deployment) && before.genesis === view.genesis) return undefined;
  const deposited = new Set(keys.flatMap(({ key, state }) => (state === undefined ? [] : key)));
  const spent = (terms?.seats ?? validators)
    .filter(({ stakeKey }) => terms?.spentKeys?.includes(stakeKey) || deposited.has(keyAddress(stakeKey)))
    .map(({ name }) => name);
  if (spent.length === 0) return undefined;
  const fix = terms === undefined ? 'Replace these keys, and deploy again: see docs/market/moving.md.' : NEW_SEATS_FIX;
  return { reason: REASONS.WrongDeployment, message: `${spentKeysText(spent)} ${fix}` };
}
