import { type Accepts, type NetworkSpec, REASONS } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { type Address, type ChainView, type Deployment, deploymentOf, lowerCase } from '../../market/chain/index.ts';
import { type ChainCharter, type Charter, digestText } from '../../network/membership/index.ts';
import type { Terms } from '../agreements/terms.ts';
import { isAbout } from './deployment.ts';
import type { Followed } from './follower.ts';
import type { Problem } from './problem.ts';
import { type NamedKey, spentKeysProblem } from './spent-keys.ts';

/** What decides whether a network uses a deployment. */
export interface UseWorld {
  /** Undefined if there is no Network. */
  readonly spec: NetworkSpec | undefined;
  readonly terms: Terms | undefined;
  /** The last charter. */
  readonly last: Pick<Charter, 'chain' | 'joint'> | undefined;
  readonly followed: Pick<Followed, 'deployment' | 'view' | 'accused'> | undefined;
  /** Names of the Models that have versions under the name in that charter. */
  readonly versioned: () => readonly string[];
  /** Our validators that have a stake key. */
  readonly validators?: readonly NamedKey[];
}

/** How a network uses a chain. Without `live` and `recorded` it has none. */
export interface ChainUse {
  /** The deployment in use, if its chain has been read. */
  readonly live?: { readonly deployment: Deployment; readonly view: ChainView };
  /** What the last charter says of the deployment in use. It stays while there is no view. */
  readonly recorded?: ChainCharter | undefined;
  /** The policy and the withdrawal address, while the deployment in use is the one that is asked for. */
  readonly policy?: {
    readonly accepts: Accepts | undefined;
    readonly withdrawal: Address | undefined;
    readonly workerContract?: Address | undefined;
  };
  /** Undefined: those of the recorded charter stay. */
  readonly accused?: Followed['accused'];
  /** The Network is gone, and the name of its deployment only stays for the versions that carry it. */
  readonly isAbandoned?: boolean;
  /** The last charter is lost, and only the chain can tell which name the versions carry. No charter is written until then. */
  readonly isNameUnknown?: boolean;
  /** Why `spec.chain` is not used. */
  readonly refusal?: Problem;
}

/** Decides which deployment a network uses. Votes carry its name, so that changes only while no Model has versions. */
export const chainUseOf = (world: UseWorld): ChainUse =>
  world.terms === undefined ? withOneOwner(world) : inJointNetwork(world, world.terms);

/** Whether the chain of a spec is worth reading. In a joint network, only that of the agreement is. */
export function isFollowed({ owner, chain }: NetworkSpec, terms: Terms | undefined): boolean {
  if (chain === undefined || terms === undefined) return chain !== undefined && owner === undefined;
  const agreed = terms.chain === 'unknown' ? undefined : terms.chain;
  return deepEqual(deploymentOf(chain), { chainId: agreed?.chainId, contracts: agreed?.contracts });
}

const wrong = (message: string): Problem => ({ reason: REASONS.WrongDeployment, message });

function withOneOwner(world: UseWorld): ChainUse {
  const { spec, last, versioned } = world;
  const recorded = last?.joint === undefined ? last?.chain : undefined;
  const chain = spec?.owner === undefined ? spec?.chain : undefined;
  if (chain === undefined) {
    const kept = recorded !== undefined && versioned().length > 0 ? { recorded, isAbandoned: true } : {};
    const message = 'No agreement is in force, so spec.chain is not used yet.';
    return spec?.chain === undefined ? kept : { ...kept, refusal: { reason: REASONS.NoAgreement, message } };
  }
  const deployment = deploymentOf(chain);
  const workerContract = chain.workers && lowerCase(chain.workers.contract);
  const policy = { accepts: chain.accepts, withdrawal: withdrawalOf(spec), workerContract };
  const view = viewOf(world, deployment);
  const spent = spentKeysIn(world, deployment);
  if (spent !== undefined) return { recorded, refusal: spent };
  const keepsName = recorded?.network === view?.network;
  if (isAbout(recorded, deployment) && recorded.network === (view ?? recorded).network)
    return { ...liveOf(deployment, view, recorded), recorded, policy, accused: view && world.followed?.accused };
  if (view === undefined) return { recorded, isNameUnknown: last === undefined && versioned().length > 0 };
  if (!digestText.safeParse(view.network).success) {
    const message = 'The name of the deployment is not 64 hex digits. Make another with murmur chain deploy.';
    return { recorded, refusal: wrong(message) };
  }
  const [model] = last === undefined || keepsName ? [] : versioned();
  if (model === undefined) return { live: { deployment, view }, policy };
  const message = `Model ${model} has versions, which would be lost since votes carry the name of the deployment. Save it with murmur pull, and delete it.`;
  return { recorded, refusal: { reason: REASONS.ModelInTheWay, message } };
}

function inJointNetwork(world: UseWorld, { joint, chain: agreed }: Terms): ChainUse {
  const { spec, last } = world;
  const before = last?.joint?.id === joint.id ? last.chain : undefined;
  if (agreed === undefined || agreed === 'unknown') {
    const kept = agreed === 'unknown' ? { recorded: before } : {};
    const message =
      agreed === 'unknown'
        ? 'No agreement that lists us is in force, so spec.chain is not used.'
        : `Agreement ${joint.number} names no chain, so spec.chain is not used. Propose it with murmur network propose --chain.`;
    return spec?.chain === undefined ? kept : { ...kept, refusal: { reason: REASONS.NotInAgreement, message } };
  }
  const deployment = { chainId: agreed.chainId, contracts: agreed.contracts };
  const recorded = isAbout(before, deployment) ? before : undefined;
  const kept = { recorded, policy: { accepts: agreed.accepts, withdrawal: withdrawalOf(spec) } };
  const named = `Agreement ${joint.number} names the contract ${agreed.contracts.stakes} on chain ${agreed.chainId}`;
  const fix = 'Run murmur chain connect with the file of that deployment.';
  if (spec?.chain === undefined) return { ...kept, refusal: wrong(`${named}, but there is no spec.chain. ${fix}`) };
  if (!deepEqual(deploymentOf(spec.chain), deployment))
    return { ...kept, refusal: wrong(`${named}, but spec.chain has another deployment. ${fix}`) };
  const spent = spentKeysIn(world, deployment);
  if (spent !== undefined) return { ...kept, refusal: spent };
  const view = viewOf(world, deployment);
  if (view === undefined || view.network === joint.id) return { ...kept, ...liveOf(deployment, view, recorded) };
  const message = `${named}, whose name is not the id of this network, ${joint.id}. Make another with murmur chain deploy, and propose it.`;
  return { ...kept, refusal: wrong(message) };
}

function spentKeysIn(world: UseWorld, deployment: Deployment): Problem | undefined {
  const { last, terms, validators = [] } = world;
  const view = viewOf(world, deployment);
  return view && spentKeysProblem({ deployment, view, before: last?.chain, terms, validators });
}

function withdrawalOf(spec: NetworkSpec | undefined): Address | undefined {
  const address = spec?.chain?.withdrawalAddress;
  return address === undefined ? undefined : lowerCase(address);
}

const viewOf = ({ followed }: UseWorld, deployment: Deployment): ChainView | undefined =>
  deepEqual(followed?.deployment, deployment) ? followed?.view : undefined;

/** After a restart, an endpoint may be behind the one that the charter was made from. Facts must not be taken back. */
function liveOf(deployment: Deployment, view: ChainView | undefined, recorded: ChainCharter | undefined): ChainUse {
  if (view === undefined) return {};
  if (view.block.number >= (recorded?.block ?? 0)) return { live: { deployment, view } };
  const message = `The endpoint has finalized block ${view.block.number}, but ${recorded?.block} was final before. Wait, or use another endpoint.`;
  return { refusal: { reason: REASONS.ChainBehind, message } };
}
