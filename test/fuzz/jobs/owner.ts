/** The operator's planners from a view to a charter, with the store of the embedded API server. Each step asserts what must hold. */

import assert from 'node:assert/strict';
import { type Accepts, API_VERSION, ChainStatus, ModelSpec } from '../../../src/api/index.ts';
import { kubernetesResources, murmurationDefinitions, resourcesOf } from '../../../src/embedded/kinds/index.ts';
import { parseText } from '../../../src/embedded/server/body.ts';
import { openStore } from '../../../src/embedded/store/index.ts';
import { silent, systemClock } from '../../../src/lib/base/index.ts';
import { jsonBody } from '../../../src/lib/kube/client/json-body.ts';
import type { Existing } from '../../../src/lib/kube/index.ts';
import type { ChainView } from '../../../src/market/chain/index.ts';
import {
  type Charter,
  decodeSignedCharter,
  encodeSignedCharter,
  generateIdentity,
  openCharter,
  signCharter,
} from '../../../src/network/membership/index.ts';
import { chainCharterOf, chainPart } from '../../../src/operator/chain/charter.ts';
import { chainFindings } from '../../../src/operator/chain/status.ts';
import { planBonds } from '../../../src/operator/jobs/calls.ts';
import { jobsPart } from '../../../src/operator/jobs/parts.ts';
import { type JobsPlan, planJobs } from '../../../src/operator/jobs/plan.ts';
import { jobStatuses } from '../../../src/operator/jobs/status.ts';
import { jointPart } from '../../../src/operator/joint/charter.ts';
import type { Model } from '../../../src/operator/kinds.ts';
import { planModel } from '../../../src/operator/model/plan.ts';
import { modelWarnings } from '../../../src/operator/model/written-spec.ts';
import { charterContent } from '../../../src/operator/network/plan.ts';
import { anAddress } from '../../unit/market/chain/views.ts';
import { aSpec, useOf } from '../../unit/operator/chain/worlds.ts';

/** Matching admits only some new Models at once. */
const MAX_ROUNDS = 32;
const namespace = 'test';
const network = `${namespace}/default`;
/** The name of the Model that belongs to no job. */
export const OWN = 'own';
const OWN_SPEC = ModelSpec.parse({
  data: { source: { builtin: 'digits' } },
  learning: { waitMilliseconds: 200 },
  versions: { everyAge: 50 },
  // No multiple of four.
  shards: { chunkBytes: 16_385 },
});

export interface Reconciled extends JobsPlan {
  /** As a validator reads it. */
  readonly charter: Charter;
  /** The jobs for which a bond would be posted. */
  readonly bonded: readonly number[];
}

/** @returns a function that follows one view after another. @param quorum of a joint network */
export async function startOwner(accepts: Accepts, quorum?: string): Promise<(view: ChainView) => Promise<Reconciled>> {
  const authority = await generateIdentity();
  const store = await openStore({
    ...{ resources: kubernetesResources(), resourcesOf, definitions: murmurationDefinitions() },
    ...{ namespaces: [namespace], clock: systemClock, random: Math.random, log: silent, historyLimit: 10 },
  });
  const resource = store.resources.ofKind(API_VERSION, 'Model')!;
  const create = (object: object) =>
    store.create(resource, namespace, parseText(Buffer.from(jsonBody(object)), 'json'));
  const models = () => store.list(resource, { namespace }).items as unknown as Existing<Model>[];
  create({ apiVersion: API_VERSION, kind: 'Model', metadata: { name: OWN }, spec: OWN_SPEC });
  const spec = aSpec({ accepts });
  let recorded: Charter | undefined;

  function converge(view: ChainView): JobsPlan {
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const plan = planJobs({
        ...{
          network: { namespace, name: 'default', quorum },
          view,
          accepts,
          recorded,
          nowSeconds: 0,
          models: models(),
        },
        ourKeys: view.keys.map(({ key }) => key),
        hasModel: (name) => store.find(resource, { namespace, name }) !== undefined,
      });
      if (plan.actions.length === 0) return plan;
      // The operator records its charter before it acts.
      if (recorded?.chain) recorded = { ...recorded, chain: { ...recorded.chain, work: plan.work } };
      for (const action of plan.actions) {
        if (action.do === 'create') create(action.object);
        else if (action.do === 'delete') store.delete(resource, action.key);
        else assert.fail(`a Model is not stored as it was written: ${JSON.stringify(action).slice(-300)}`);
      }
    }
    return assert.fail('the operator does not stop writing');
  }

  return async (view) => {
    const plan = converge(view);
    const use = useOf(view, { spec });
    const onChain = { use, terms: undefined, nodes: [], work: plan.work, starts: plan.starts };
    const parts = [jointPart(undefined, authority.peerId), chainPart(onChain), jobsPart(plan)];
    const shards = models()
      .flatMap((model) => planModel({ model, shards: [], namespaceTerminating: false }))
      .flatMap((action) => (action.do === 'apply' ? [action.object] : []));
    const world = { nodes: [], users: [], models: models(), shards, operator: authority.peerId, parts };
    const signed = await signCharter(
      { network, seq: 1, issuedAt: 1, ...charterContent(world as never) },
      authority.key,
    );
    const charter = await openCharter(decodeSignedCharter(encodeSignedCharter(signed)), {
      authority: authority.peerId,
      network,
    });
    recorded = charter;
    assert.deepEqual(charter.chain, chainCharterOf(onChain), 'the facts of the chain are read back changed');
    const names = charter.models.map(({ name }) => name);
    assert.deepEqual(
      names.toSorted(),
      models()
        .map(({ metadata }) => metadata.name)
        .sort(),
      'the charter lacks a Model',
    );
    for (const { job, phase } of plan.matches)
      assert(phase !== 'Training' || names.includes(`job-${job.id}`), `job ${job.id} is in training without a model`);

    const ourKeys = view.keys.slice(0, 2).map(({ key }) => key);
    const account = { address: anAddress(0xa2), tokens: 2n ** 200n };
    const { calls } = planBonds({ view, matches: plan.matches, ourKeys, account, isWorking: () => true });
    const bonded = [...new Set(calls.flatMap((call) => (call.do === 'take' ? call.job : [])))];
    for (const id of bonded) assert(names.includes(`job-${id}`), `job ${id} gets a bond, and is not in the charter`);

    const { status } = chainFindings({
      ...{ network: { spec, metadata: {} } as never, use, followed: undefined, ours: new Set(ourKeys), now: 0 },
      ...{ jobs: jobStatuses(plan.matches, view, ourKeys, account), awaited: { trainingSince: [], certified: [] } },
    });
    assertPrintable([ChainStatus.parse(status), plan.models.map(modelWarnings)]);
    return { ...plan, charter, bonded };
  };
}

/** No text in a value can steer a terminal, or has half a surrogate pair. */
export function assertPrintable(value: unknown): void {
  if (typeof value === 'string') assert.doesNotMatch(value, /[\p{Cc}\p{Cf}\p{Cs}]/u);
  else if (typeof value === 'object' && value !== null) Object.values(value).forEach(assertPrintable);
}
