import {
  type ChainSpec,
  findCondition,
  LABELS,
  MODEL_CONDITIONS,
  modelUid,
  REASONS,
  workersServiceName,
} from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import { keyOf, keyText, type ObjectKey, Service, type Stores } from '../../../lib/kube/index.ts';
import { deploymentOf, modelDigest } from '../../../market/chain/index.ts';
import { MAX_WORKER_HOSTS } from '../../../network/membership/index.ts';
import { PAYROLL_PROTOCOL } from '../../../network/overlay/index.ts';
import { ask } from '../../../network/protocol/index.ts';
import type { FollowerTools, Round } from '../../chain/follower.ts';
import type { ChainDependencies, FeatureCalls } from '../../chain/followers.ts';
import { ChainRecord } from '../../chain/record.ts';
import { type Reporting, reporting } from '../../chain/reporting.ts';
import type { Model } from '../../kinds.ts';
import { networkKey } from '../../objects/network-key.ts';
import { isConvicted } from '../../objects/stake.ts';
import { isDistrusted } from '../../reports/received-report.ts';
import { lookup } from '../../watch/watched.ts';
import { entriesIn, isExpired, revocationsIn } from '../entries.ts';
import { hostsOf } from '../hosts.ts';
import { dropsOf } from '../plan.ts';
import type { PayingHost } from './allowances.ts';
import { Employer, type HiringRound } from './employer.ts';
import type { HiringModel, HiringState } from './world.ts';

const FINISHED: readonly string[] = [REASONS.TargetReached, REASONS.EarlyStopped, REASONS.EpochsCompleted];

/** Gives the follower of each Network an Employer, and connects that to the caches and the validators. */
export class Employers {
  readonly #deps: ChainDependencies;
  readonly #client: FollowerTools['client'];
  /** By `namespace/network`. Each ends with its follower. */
  readonly #running = new Map<string, Employer>();

  constructor(deps: ChainDependencies, client: FollowerTools['client']) {
    this.#deps = deps;
    this.#client = client;
  }

  /** Undefined if the Network does not hire. */
  stateOf(stores: Stores, key: ObjectKey): HiringState | undefined {
    const { chain, owner } = lookup.network(stores, key.namespace, key.name)?.spec ?? {};
    if (chain?.workers === undefined || owner !== undefined) return undefined;
    const { hiring, problem } = this.#running.get(keyText(key))?.state ?? {};
    const followed = this.#deps.chains.stateOf(keyText(key));
    return { hiring, problem: followed?.problem ?? followed?.sendProblem ?? problem };
  }

  async calls(stores: Stores, key: ObjectKey, round: Round, spec: ChainSpec): Promise<FeatureCalls> {
    const { signal } = round;
    const network = lookup.network(stores, key.namespace, key.name);
    if (network === undefined || network.spec.owner !== undefined || signal.aborted) return { calls: [], reserved: 0n };
    let employer = this.#running.get(keyText(key));
    if (employer === undefined) {
      employer = new Employer(new ChainRecord(this.#client, network, deploymentOf(spec), signal).workers);
      this.#running.set(keyText(key), employer);
      signal.addEventListener('abort', () => this.#running.delete(keyText(key)), { once: true });
    }
    const before = employer.state;
    const calls = await employer.calls(this.#round(stores, key, round, spec));
    if (!deepEqual(factsOf(before), factsOf(employer.state))) this.wake(stores, key);
    return { calls, reserved: employer.reserved, isOwing: employer.isOwing };
  }

  /** Reconciles what depends on the state. */
  wake(stores: Stores, { namespace, name }: ObjectKey): void {
    const { networks, models } = this.#deps.reports;
    const hiring = lookup.modelsOf(stores, namespace, name).filter(isHiring);
    if (hiring.length > 0) networks.wake(networkKey(namespace, name));
    for (const model of hiring) models.wake(keyOf(model));
  }

  #round(stores: Stores, key: ObjectKey, { chain, view, account, signal, log }: Round, spec: ChainSpec): HiringRound {
    const network = keyText(key);
    const all = lookup.modelsOf(stores, key.namespace, key.name);
    const hiring = all.filter(isHiring);
    const open = all.filter((model) => model.spec.learning.workers).map((model) => modelUid(model));
    const trusted = lookup
      .nodesOf(stores, key.namespace, key.name)
      .filter((node) => !isConvicted(node) && !isDistrusted(this.#deps.reports.received(network, node.metadata.name)))
      .map(({ metadata }) => metadata.name);
    // Before the deployment is open, no verdict could burn a deposit.
    const keys = view.keys
      .filter(
        ({ deposit }) =>
          view.openedAt > 0 && deposit?.state === 'Active' && [deposit.operator, deposit.owner].includes(account),
      )
      .map((one) => one.key);
    return {
      ...{ network, chain, signal, log },
      spec: spec.workers,
      employer: { address: account, keys },
      models: hiring.map((model) => this.#model(stores, key, model)),
      existing: all.map((model) => modelDigest(modelUid(model))),
      invited: entriesIn(stores, network).filter(
        (one) => open.includes(one.modelUid) && !isExpired(one, this.#deps.now()),
      ).length,
      revoked: revocationsIn(stores, network).flatMap(({ revokes }) => revokes ?? []),
      validators: reporting(stores, this.#deps, key)
        .filter(({ name }) => trusted.includes(name))
        .map((one) => this.#host(network, one, signal)),
      whyDropped: dropsOf(hiring.flatMap((model) => hostsOf(stores, model, this.#deps))),
    };
  }

  #model(stores: Stores, key: ObjectKey, model: Model): HiringModel {
    const [{ name }, uid] = [model.metadata, modelUid(model)];
    const host = stores.of(Service).get({ ...key, name: workersServiceName(name) })?.spec?.selector?.[LABELS.node];
    const hosts = hostsOf(stores, model, this.#deps)
      .toSorted((a, b) => Number(b.node === host) - Number(a.node === host) || (a.node < b.node ? -1 : 1))
      .slice(0, MAX_WORKER_HOSTS)
      .map(({ peerId }) => peerId)
      .sort();
    return {
      digest: modelDigest(uid),
      place: {
        network: keyText(key),
        model: name,
        modelUid: uid,
        addresses: model.status?.workers?.addresses ?? [],
        hosts,
      },
      host,
      isFinished: FINISHED.includes(findCondition(model, MODEL_CONDITIONS.Learning)?.reason ?? ''),
    };
  }

  #host(network: string, { name, peerId, address }: Reporting, signal: AbortSignal): PayingHost {
    return {
      name,
      ask: async (request) => {
        const overlay = await this.#deps.overlays.reach(network, peerId, address);
        return ask(overlay, peerId, PAYROLL_PROTOCOL, request, { signal });
      },
    };
  }
}

const isHiring = ({ spec, metadata }: Model): boolean =>
  spec.learning.workers?.admit === 'Enlisted' && metadata.deletionTimestamp === undefined;

const factsOf = ({ hiring, problem }: HiringState): unknown => [
  problem,
  hiring && { ...hiring, view: { ...hiring.view, block: undefined } },
];
