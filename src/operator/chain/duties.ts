import type { ChainSpec } from '../../api/index.ts';
import { keyText, type ObjectKey, type Stores } from '../../lib/kube/index.ts';
import type { Address, Call } from '../../market/chain/index.ts';
import { fetchStatements } from '../../market/settlement/index.ts';
import type { Terms } from '../agreements/terms.ts';
import { jobCalls, reportedWork } from '../jobs/calls.ts';
import { lookup } from '../watch/watched.ts';
import { bondingCalls } from './bonding.ts';
import { type HeldStatement, planCalls } from './calls.ts';
import type { Duties, Round } from './follower.ts';
import type { ChainDependencies } from './followers.ts';
import { Forgers } from './forgers.ts';
import { admittedKeys, ourKeys } from './keys.ts';
import { readJobs } from './read-jobs.ts';
import { readChainUse, type UsedChain } from './read-use.ts';
import { type Reporting, reporting } from './reporting.ts';
import { Statements } from './statements.ts';
import { StorageCalls } from './storage/calls.ts';

/** A round of sending, for a deployment that the network uses. */
export interface CallContext extends Round, UsedChain {
  readonly spec: ChainSpec;
  /** Our keys that have a deposit. */
  readonly ours: ReadonlySet<Address>;
  readonly validators: readonly Reporting[];
  /** Unix ms. */
  readonly now: number;
}

/** Connects the follower of a Network to the caches and the reports. */
export function dutiesOf(stores: Stores, deps: ChainDependencies, key: ObjectKey): Duties {
  const { namespace, name } = key;
  const network = keyText(key);
  const nodes = () => lookup.nodesOf(stores, namespace, name);
  const specOf = () => lookup.network(stores, namespace, name)?.spec;
  const read = () => deps.authority.current && readChainUse(stores, deps, deps.authority.current, namespace, name);
  const statements = new Statements(async ({ peerId, address }, signal) =>
    fetchStatements(await deps.overlays.reach(network, peerId, address), peerId, signal),
  );
  const storage = new StorageCalls(async ({ peerId, address }, ...request) =>
    (await deps.overlays.reach(network, peerId, address)).request(peerId, ...request),
  );
  const forgers = new Forgers();
  let reserved = 0n;
  let owesWorkers: boolean | undefined;
  const callsForJobs = (context: CallContext, tokens: bigint): readonly Call[] => {
    const { view, ours, account: address, validators, now } = context;
    const { matches = [], work = [] } = readJobs(stores, key, context, now) ?? {};
    const account = { address, tokens };
    const { maxBond } = context.spec;
    return jobCalls({ view, matches, ourKeys: [...ours], account, maxBond, isWorking: reportedWork(validators, work) });
  };
  const callsOf = async (context: CallContext, held: readonly HeldStatement[]): Promise<readonly Call[]> => {
    const features = await Promise.all(deps.chains.callers.map((calls) => calls(key, context, context.spec)));
    reserved = features.reduce((sum, feature) => sum + feature.reserved, 0n);
    owesWorkers = features.some(({ isOwing }) => isOwing);
    const bonding = await bondingCalls({
      ...context,
      reserved,
      tokens: deps.chains.stateOf(network)?.gas?.tokens ?? 0n,
      forJobs: (tokens) => callsForJobs(context, tokens),
      forStorage: (kept) =>
        storage.calls({
          ...context,
          reserved: kept,
          maxBond: context.spec.maxBond,
          minStoragePay: context.use.policy?.accepts?.minStoragePay,
        }),
    });
    return [
      ...planCalls({
        ...context,
        slashing: context.spec.slashing,
        evidence: deps.reports.of(network)?.doubleVotes ?? [],
        statements: held,
        owners: placeOf(context.terms),
      }),
      ...bonding.jobs,
      ...(await forgers.calls({
        ...context,
        contracts: context.use.recorded?.workerContracts ?? [],
        recorded: context.use.recorded?.accused,
        statements: held,
      })),
      ...bonding.storage,
      ...features.flatMap(({ calls }) => calls),
    ];
  };
  return {
    keys: async () => {
      const { use, terms } = (await read()) ?? {};
      const recorded = use?.recorded?.keys.map((one) => one.key) ?? [];
      return [...new Set([...admittedKeys(nodes(), terms).keys(), ...recorded])].sort();
    },
    jobs: async () => (await read())?.use?.recorded?.work.flatMap(({ id, isClosed }) => (isClosed ? [] : [id])) ?? [],
    stuckJobs: async () => (await read())?.use?.recorded?.stuck,
    ours: (view) => {
      const spec = specOf();
      return spec === undefined ? new Set() : ourKeys(view, spec, nodes());
    },
    calls: async (round) => {
      const { use, terms, last } = (await read()) ?? {};
      const spec = specOf();
      if (use?.live?.view !== round.view || spec?.chain === undefined) return [];
      const ours = ourKeys(round.view, spec, nodes());
      const validators = reporting(stores, deps, key);
      const context = { ...round, spec: spec.chain, use, terms, last, ours, validators, now: deps.now() };
      return callsOf(context, await statements.refresh(context));
    },
    reserved: () => reserved,
    owesWorkers: () => owesWorkers,
    accused: () => forgers.accused,
  };
}

function placeOf(terms: Terms | undefined): { readonly place: number; readonly count: number } {
  const owners = [...new Set(terms?.seats.map(({ owner }) => owner))].sort();
  return { place: Math.max(0, owners.indexOf(terms?.joint.owner ?? '')), count: Math.max(1, owners.length) };
}
