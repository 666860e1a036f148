import {
  isServer,
  KEY_FILE,
  keySecretName,
  LABELS,
  ownFileOf,
  ROTATION_FILE,
  reservationName,
} from '../../api/index.ts';
import { errorMessage } from '../../lib/base/index.ts';
import {
  controllerOf,
  type Existing,
  keyOf,
  Node,
  PersistentVolumeClaim,
  Pod,
  type ReconcileContext,
  Secret,
  Service,
} from '../../lib/kube/index.ts';
import { identityAnnouncedBy, parseIdentity } from '../../network/membership/index.ts';
import { announcedBy, stakePublicKey } from '../../network/trust/index.ts';
import { disruptionGuard } from '../disruption/disruption-guard.ts';
import { electorateOf, type Leaving, networkMemberOf } from '../disruption/electorate.ts';
import { StakeKeyReservation, ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { names } from '../labels.ts';
import { whyPaused } from '../model/improving.ts';
import type { AuthorityKeeper } from '../network/authority-keeper.ts';
import type { CharteredPeers } from '../network/chartered-peers.ts';
import { longestRoundMs } from '../objects/effective-spec.ts';
import { markOf } from '../objects/kept-volume.ts';
import { isUserProvidedKey } from '../objects/key-secret.ts';
import { isReturning } from '../objects/rest.ts';
import { mustStop } from '../objects/stopped.ts';
import type { KeyKind } from '../reconcile/action.ts';
import type { KeyGenerator } from '../reconcile/perform.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import type { ValidatorReports } from '../reports/validator-reports.ts';
import { candidatesOf } from '../shard/candidates.ts';
import { lookup } from '../watch/watched.ts';
import { allHaveZones } from './children/placement-hints.ts';
import { isInService } from './drain.ts';
import { confirmedBy, forceDeletedPod, type TerminatedPods } from './force-deleted-pod.ts';
import { heirsOf } from './heirs.ts';
import { awaitedVolume, keepingOf } from './kept/observe.ts';
import { keyHolder } from './key-holder.ts';
import type { KeySecret } from './keys.ts';
import type { NodeMetrics } from './metrics.ts';
import { modelAtRest } from './model-at-rest.ts';
import type { PodFailures } from './pod-failures.ts';
import type { PodSettings } from './pod-settings.ts';
import { needsPlace, placeOfNode, type Siblings } from './queue-place.ts';
import type { ReleasedKeys } from './released-keys.ts';
import { type UploadHandover, uploadHandovers } from './upload-handover.ts';
import type { NodeWorld } from './world.ts';

/** What the controller of ValidatorNodes needs. */
export interface NodeDependencies {
  readonly authority: AuthorityKeeper;
  readonly reports: ValidatorReports;
  readonly chartered: CharteredPeers;
  readonly settings: PodSettings;
  readonly keys: KeyGenerator;
  readonly terminatedPods: TerminatedPods;
  readonly podFailures: PodFailures;
  readonly releasedKeys: ReleasedKeys;
  readonly leaving: Leaving;
  readonly metrics: NodeMetrics;
  /** Unix ms. */
  readonly now: () => number;
}

/** Reads everything that the plan and the status of a validator depend on; undefined if it does not exist. */
export async function observeNode(
  context: ReconcileContext,
  deps: NodeDependencies,
  refused: readonly Refusal[],
): Promise<NodeWorld | undefined> {
  const { stores, key } = context;
  const node = stores.of(ValidatorNode).get(key);
  if (node === undefined) return undefined;
  const { namespace, name } = key;
  const network = `${namespace}/${node.spec.network}`;
  const [identity, stake] = await Promise.all([readKey(context, node, 'identity'), readKey(context, node, 'stake')]);
  const publicKey = stake.is === 'key' ? stake.name : node.status?.stake?.publicKey;
  const pod = stores.of(Pod).get(key);
  const kubeNodeName = pod?.spec?.nodeName;
  const now = deps.now();
  const findKubeNode = (name: string): Existing<Node> | undefined => lookup.kubeNode(stores, name);
  const reservation =
    publicKey === undefined
      ? undefined
      : stores.of(StakeKeyReservation).get({ namespace: '', name: reservationName(publicKey) });
  const setting = deps.settings.of(stores, namespace, node.spec.network);
  const validators = () => lookup.nodesOf(stores, namespace, node.spec.network);
  const volume = stores.of(PersistentVolumeClaim).get({ namespace, name: names.volume(name) });
  const isDeleted = node.metadata.deletionTimestamp !== undefined;
  const keptIn = markOf(volume) && volume?.metadata.labels?.[LABELS.network];
  return {
    node,
    now,
    namespaceTerminating: lookup.isTerminating(stores, namespace),
    identity,
    stake,
    duplicateIdentity: identity.is === 'key' ? duplicateIdentityOf(context, node, identity.name) : undefined,
    reservation,
    keyHeld:
      stake.is === 'key' && reservation === undefined
        ? keyHolder(stores, deps.releasedKeys, node, stake.name)
        : undefined,
    volume,
    keeping: isDeleted || keptIn ? keepingOf(stores, deps.reports, namespace, keptIn ?? node.spec.network) : undefined,
    hasSeat:
      isDeleted &&
      deps.reports.of(network)?.charter.members.some(({ peerId, owner }) => owner && peerId === node.status?.peerId) ===
        true,
    awaitedVolume: pod === undefined ? awaitedVolume(stores, deps.chartered, node) : undefined,
    service: stores.of(Service).get(key),
    pod,
    forceDeleted:
      pod === undefined
        ? forceDeletedPod(node.status ?? {}, confirmedBy(node), { ended: deps.terminatedPods, kubeNode: findKubeNode })
        : undefined,
    failed: deps.podFailures.of(node.metadata.uid, pod, now),
    kubeNode: kubeNodeName === undefined ? undefined : findKubeNode(kubeNodeName),
    authorityProblem: deps.authority.problem,
    hasZones: pod === undefined && allHaveZones(stores.of(Node).list()),
    setting,
    place:
      setting && needsPlace({ node, pod }) ? placeOfNode({ node, pod }, siblingsOf(context, node), setting) : undefined,
    longestRoundMs: Math.max(
      0,
      ...lookup
        .modelsOf(stores, namespace, node.spec.network)
        .filter((model) => whyPaused(model) === undefined)
        .map(({ spec }) => longestRoundMs(spec)),
    ),
    hasOwnFiles: lookup.modelsOf(stores, namespace, node.spec.network).some(({ spec }) => ownFileOf(spec.data, name)),
    hasLongRequests: lookup
      .modelsOf(stores, namespace, node.spec.network)
      .some(({ spec }) => spec.architecture.pretrained),
    isInCharter: node.status?.peerId !== undefined && deps.chartered.has(network, node.status.peerId),
    vote: deps.chartered.voteOf(network, node.status?.peerId ?? ''),
    charterTaken: deps.chartered.isNameTaken(network) ? names.charter(node.spec.network) : undefined,
    holding: lookup.heldBy(stores, namespace, name),
    uploads: uploadsOf(context, deps, node),
    heirs: heirsOf(node, () => ({
      validators: validators(),
      fleets: stores.of(ValidatorFleet).list(namespace),
      candidates: candidatesOf(stores, deps, namespace, node.spec.network),
    })),
    modelAtRest: modelAtRest(node, lookup.modelsOf(stores, namespace, node.spec.network), validators),
    others: lookup.runningCount(stores, namespace, node.spec.network) - (mustStop(node) || isServer(node) ? 0 : 1),
    received: deps.reports.received(network, name),
    evidence: publicKey === undefined ? undefined : deps.reports.evidenceAgainst(network, publicKey),
    conviction: publicKey === undefined ? undefined : deps.reports.convictionOf(network, publicKey),
    disruptionBlocker: () =>
      disruptionGuard({
        now,
        models: lookup.modelsOf(stores, namespace, node.spec.network),
        received: (other) => deps.reports.received(network, other),
        networkMembers: () =>
          lookup
            .nodesWithServersOf(stores, namespace, node.spec.network)
            .map((other) => networkMemberOf(stores, other, deps.leaving)),
        electorate: () => electorateOf(stores, namespace, node.spec.network, deps.leaving, now),
        shards: lookup.heldBy(stores, namespace, name),
        spares: () => new Set(candidatesOf(stores, deps, namespace, node.spec.network)),
      })(name),
    listening: deps.reports.isListening(network),
    refused,
  };
}

function siblingsOf({ stores, key }: ReconcileContext, node: ValidatorNode): Siblings | undefined {
  const owner = controllerOf(node);
  const fleet = owner && stores.of(ValidatorFleet).get({ ...key, name: owner.name });
  if (fleet === undefined || owner?.kind !== 'ValidatorFleet') return undefined;
  const nodes = stores.of(ValidatorNode).byOwner(owner.uid);
  return { fleet, members: nodes.map((one) => ({ node: one, pod: stores.of(Pod).get(keyOf(one)) })) };
}

function uploadsOf(
  { stores, key }: ReconcileContext,
  deps: NodeDependencies,
  node: ValidatorNode,
): readonly UploadHandover[] {
  if (isServer(node) || isInService(node)) return [];
  const network = `${key.namespace}/${node.spec.network}`;
  return uploadHandovers({
    now: deps.now(),
    listening: deps.reports.isListening(network),
    models: lookup.modelsOf(stores, key.namespace, node.spec.network),
    isReturning: isReturning(node, deps.now()),
    own: deps.reports.received(network, key.name),
    others: () =>
      candidatesOf(stores, deps, key.namespace, node.spec.network).map((name) => deps.reports.received(network, name)),
  });
}

/** Another ValidatorNode that used this identity first. Two peers with the same id would disconnect each other. */
function duplicateIdentityOf(
  { stores, key }: ReconcileContext,
  node: ValidatorNode,
  peerId: string,
): string | undefined {
  const others = stores
    .of(ValidatorNode)
    .byIndex('peerId', `${key.namespace}/${peerId}`)
    .filter(({ metadata }) => metadata.uid !== node.metadata.uid);
  const isRecorded = node.status?.peerId === peerId;
  const age = ({ metadata }: ValidatorNode): string => `${metadata.creationTimestamp ?? ''} ${metadata.name}`;
  return others.find((other) => !isRecorded || age(other) < age(node))?.metadata.name;
}

/** Public keys and peer ids are computed once for each version of a Secret. */
const cache = new WeakMap<Secret, KeySecret>();

async function readKey(context: ReconcileContext, node: ValidatorNode, which: KeyKind): Promise<KeySecret> {
  // An earlier validator of the same name may have left one.
  if (which === 'stake' && isServer(node)) return { is: 'absent' };
  const key = { namespace: context.key.namespace, name: keySecretName(node, which) };
  // A Secret that a user provides lacks the operator's label, so it is not in the cache.
  const secret = isUserProvidedKey(node, which)
    ? await context.client.find(Secret, key)
    : context.stores.of(Secret).get(key);
  if (secret === undefined) return { is: 'absent' };
  const known = cache.get(secret);
  if (known !== undefined) return known;
  const read = await keyIn(secret, which);
  cache.set(secret, read);
  return read;
}

/** What the Secret contains, without the key itself. */
async function keyIn(secret: Existing<Secret>, which: KeyKind): Promise<KeySecret> {
  const { uid } = secret.metadata;
  const node = secret.metadata.labels?.[LABELS.node];
  const text = secret.data?.[KEY_FILE[which]];
  if (text === undefined) return { is: 'malformed', why: `it has no key ${KEY_FILE[which]}`, uid, node };
  const bytes = Buffer.from(text, 'base64');
  try {
    const name = which === 'identity' ? parseIdentity(bytes).peerId : stakePublicKey(bytes, 'the Secret');
    const statement = Buffer.from(secret.data?.[ROTATION_FILE[which]] ?? '', 'base64').toString('utf8');
    const replaces = await (which === 'identity' ? identityAnnouncedBy : announcedBy)(statement, name);
    return { is: 'key', name, uid, node, replaces };
  } catch (error) {
    const why = error instanceof Error && 'reason' in error ? String(error.reason) : errorMessage(error);
    return { is: 'malformed', why, uid, node };
  }
}
