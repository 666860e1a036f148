import { NetworkSpec } from '../../../../src/api/index.ts';
import { addressOfKey, type ChainView } from '../../../../src/market/chain/index.ts';
import { generateStakeKey, publicKeyOf } from '../../../../src/network/trust/index.ts';
import type { Terms } from '../../../../src/operator/agreements/terms.ts';
import { chainCharterOf } from '../../../../src/operator/chain/charter.ts';
import { chainUseOf, type UseWorld } from '../../../../src/operator/chain/use.ts';
import type { ValidatorNode } from '../../../../src/operator/kinds.ts';
import { aDeployment, aView } from '../../market/chain/views.ts';

function newKey() {
  const secret = generateStakeKey();
  const stakeKey = publicKeyOf(secret);
  return { secret, stakeKey, key: addressOfKey(stakeKey) };
}
export const [a, b, c] = [newKey(), newKey(), newKey()];

export const aNode = (publicKey: string | undefined, amount = 1): ValidatorNode =>
  ({ spec: { stake: { amount } }, status: publicKey && { stake: { publicKey } } }) as never;

export const aSpec = (chain: object = {}, more: object = {}): NetworkSpec =>
  NetworkSpec.parse({
    chain: { ...aDeployment, rpcSecretRef: { name: 'rpc' }, gasAccount: { secretRef: { name: 'gas' } }, ...chain },
    ...more,
  });

export const jointSpec = (chain: object = {}) => aSpec(chain, { owner: 'a', seats: [{ node: 'flock-0' }] });

/** Owner a has one seat, and owner b the other. */
export const someTerms = (more: Partial<Terms> = {}): Terms =>
  ({
    joint: { id: aView().network, owner: 'a', number: 2, blocked: [] },
    seats: [
      { owner: 'a', stakeKey: a.stakeKey, weight: 6 },
      { owner: 'b', stakeKey: b.stakeKey, weight: 12 },
    ],
    chain: aDeployment,
    ...more,
  }) as never;

/** By default, one owner whose charter has no chain yet. */
export const useOf = (view: ChainView | undefined, world: Partial<UseWorld> = {}) =>
  chainUseOf({
    ...{ spec: aSpec(), terms: undefined, last: {}, versioned: () => [] },
    followed: { deployment: aDeployment, view },
    ...world,
  });

export const charterOf = (view: ChainView | undefined, nodes: ValidatorNode[], world: Partial<UseWorld> = {}) =>
  chainCharterOf({ use: useOf(view, world), terms: world.terms, nodes })!;
