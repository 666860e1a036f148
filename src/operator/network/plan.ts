import { createHash } from 'node:crypto';
import {
  isBestChosen,
  isGossipCode,
  isTrained,
  isVersionNumber,
  modelUid,
  PORTS,
  servingPolicyOf,
} from '../../api/index.ts';
import {
  type CharterModel,
  hasData,
  isOutdated,
  type Member,
  type Placement,
  type RecordedCharter,
} from '../../network/membership/index.ts';
import type { Model, ModelShard } from '../kinds.ts';
import { isManaged } from '../labels.ts';
import type { ApiKeyDigests } from '../model/api-keys.ts';
import { fittingModels, labelsOf, pretrainedOf } from '../model/charter-room.ts';
import { withoutService } from '../model/service.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { isPodReady } from '../objects/pod.ts';
import { numberedCidOf } from '../objects/shard.ts';
import { withdrawn } from '../objects/stopped.ts';
import { urgentPartOf } from '../objects/version-history.ts';
import { digestOf } from '../reconcile/digest.ts';
import { FACTOR_SECONDS, type RecordedFactors, withFactors } from './factors.ts';
import { withHistories } from './histories.ts';
import { certifiedOf, lossOf, startingAgain } from './lost-versions.ts';
import { type MemberWorld, membersOf, type NetworkNode } from './members.ts';
import { nodeReadingsOf } from './node-readings.ts';
import { type CharterContent, type FixedVoting, fixedVotingOf } from './part.ts';
import { trainedRowsOf } from './trained-rows.ts';
import { planVoting, type RecordedVoting, type VoterStates, type VotingPlan } from './voting-sets.ts';

/** Digest of a charter's content. Certified, best and approved versions are left out, since most of them need no new charter, see renewal.ts. */
export const contentDigest = ({ members, models, placements, joint, chain }: CharterContent): string =>
  digestOf({
    members,
    models: models.map(({ certified: _, best: _best, history, ...model }) => ({
      ...model,
      history: urgentPartOf(history),
    })),
    placements,
    ...(joint && { joint }),
    ...(chain && { chain }),
  });

/** Everything known about one network at one moment. Its charter depends on nothing else. */
export interface NetworkWorld extends MemberWorld {
  /** `namespace/network`. */
  readonly network: string;
  /** The models of the recorded charter. */
  readonly recordedModels?: readonly CharterModel[];
  /** Digests of the API keys that are known, by uid of the Model. */
  readonly apiKeyDigests?: ReadonlyMap<string, ApiKeyDigests>;
  readonly shards: readonly ModelShard[];
  /** Digest of the recorded charter's content; undefined if that charter is damaged or has another signature. */
  readonly recordedContent: string | undefined;
  /** The recorded charter; undefined if it cannot be read. */
  readonly recorded: (RecordedCharter & RecordedVoting & RecordedFactors) | undefined;
  /** What is known of the stake keys that vote. */
  readonly voters: VoterStates;
  /** The combined score of a ValidatorNode, by its name; undefined if nobody has rated it. Absent: factors stay as they are. */
  readonly scoreOf?: (name: string) => number | undefined;
  /** Number of the recorded charter, even if the charter itself cannot be read; 0 if there is none. */
  readonly recordedSeq: number;
  /** Highest number of a charter that peers have and that was signed by the operator's key. */
  readonly peerSeq: number;
}

/** Whether a new charter is needed, and its content. */
export type CharterPlan = { readonly isVotingChanging: boolean } & (
  | { readonly say: 'nothing' }
  | {
      readonly say: 'charter';
      readonly seq: number;
      readonly content: CharterContent;
      /** Voting sets to record with the charter, by digest. */
      readonly sets: VotingPlan['sets'];
      readonly overtaken: boolean;
    }
);

/**
 * Plans a new charter if the content has changed, if it should name newer certified versions, or if peers have one with a higher
 * number. The latter happens after a restore from a backup; the new charter then gets a number above theirs.
 */
export function planCharter(world: NetworkWorld): CharterPlan {
  const { recorded, nowSeconds } = world;
  const next = charterContent(world);
  const fixed = fixedVotingOf(world.parts);
  const again = startingAgain(world.models, next.members, recorded);
  const last = recorded && {
    ...recorded,
    models: recorded.models.map((model) => (again.has(model.uid) ? { uid: model.uid } : model)),
  };
  const rated = withFactors(next, {
    ...world.voters,
    recorded: last,
    nowSeconds,
    scoreOf: scoresOf(world),
    areFixed: fixed !== undefined,
  });
  const { content, sets, isVotingChanging } =
    fixed === undefined ? withVoting(rated, { ...world, recorded: last }) : withFixedVoting(rated, fixed);
  const overtaken = world.peerSeq > world.recordedSeq;
  const isSame = again.size === 0 && world.recordedContent === contentDigest(content);
  const isCurrent = recorded === undefined || !isOutdated(recorded, content.models, nowSeconds);
  if (isSame && isCurrent && !overtaken) return { say: 'nothing', isVotingChanging };
  const seq = Math.max(world.recordedSeq, world.peerSeq) + 1;
  return { say: 'charter', seq, content, sets, overtaken, isVotingChanging };
}

/** The scores that factors follow. Those of a new validator say little: it starts with an untrained model and without chunks. */
function scoresOf({ nodes, nowSeconds, scoreOf }: NetworkWorld): (member: Member) => number | undefined {
  const created = new Map(nodes.map(({ node: { metadata } }) => [metadata.name, metadata.creationTimestamp ?? '']));
  return ({ name }) =>
    nowSeconds - Date.parse(created.get(name) ?? '') / 1000 >= FACTOR_SECONDS ? scoreOf?.(name) : undefined;
}

function withFixedVoting(
  content: CharterContent,
  { digest, set, earlier }: FixedVoting,
): ReturnType<typeof withVoting> {
  const models = content.models.map((model) => {
    const earlierVoting = earlier?.get(model.uid)?.map(({ entry }) => entry) ?? [];
    return { ...model, voting: [{ from: 0, set: digest }], ...(earlierVoting.length > 0 && { earlierVoting }) };
  });
  const named = [set ?? [], ...models.map(({ uid }) => earlier?.get(uid)?.map((one) => one.set) ?? [])].flat();
  const sets = new Map(named.map((one) => [one.digest, one]));
  return { content: { ...content, models }, sets, isVotingChanging: false };
}

/** Adds the voting sets of each model to a charter. */
function withVoting(
  content: CharterContent,
  { recorded, voters, nodes }: Pick<NetworkWorld, 'recorded' | 'voters' | 'nodes'>,
): { readonly content: CharterContent; readonly sets: VotingPlan['sets']; readonly isVotingChanging: boolean } {
  const { models, members } = content;
  const validators = members.filter(({ role }) => role === 'validator');
  // Their keys stay reserved, but they get no pod before a later charter, which has the new voting sets.
  const resting = new Set([...withdrawn(nodes)].map(({ status }) => status?.stake?.publicKey));
  const isStopped = (stakeKey: string): boolean => resting.has(stakeKey) || voters.isStopped(stakeKey);
  const { voting, sets, isChanging } = planVoting({
    models: models.filter(hasData),
    validators,
    recorded,
    ...voters,
    isStopped,
  });
  const withEntries = models.map((model) => {
    const entries = voting.get(model.uid);
    return entries === undefined ? model : { ...model, voting: entries };
  });
  return { content: { ...content, models: withEntries }, sets, isVotingChanging: isChanging && validators.length > 0 };
}

/** The content of the charter. Everything is sorted, so that equal input gives equal bytes. */
export function charterContent(world: NetworkWorld): CharterContent {
  const { parts = [], recordedModels = [], recorded } = world;
  const members = membersOf(world);
  // Users can have the same names as validators.
  const validators = members.filter(({ role }) => role === 'validator');
  const peers = new Map(validators.map(({ name, peerId }) => [name, peerId]));
  const wanted = parts.reduce((models, part) => part.models?.(models) ?? models, world.models);
  const models = fittingModels(wanted, parts).toSorted(byName);
  const plain: CharterContent = {
    members,
    models: models.map((model) => {
      const entry = charterModel(model, members, world.apiKeyDigests?.get(model.metadata.uid ?? ''));
      return {
        ...entry,
        ...nodeReadingsOf(entry.spec, world.nodes),
        ...lossOf(model, recordedModels),
        ...trainedRowsOf(model, entry, validators, recordedModels),
      };
    }),
    placements: placementsOf({ ...world, models }, peers),
  };
  const earlier = { recorded: recordedModels, newest: recorded?.models ?? [] };
  const complete = parts.reduce((content, part) => part.content?.(content, earlier) ?? content, plain);
  return withHistories(complete, models);
}

const byName = (a: { metadata: { name: string } }, b: { metadata: { name: string } }): number =>
  a.metadata.name < b.metadata.name ? -1 : 1;

function charterModel(model: Model, members: readonly Member[], apiKeys: ApiKeyDigests | undefined): CharterModel {
  const { name, generation = 0 } = model.metadata;
  const uid = modelUid(model);
  const labels = labelsOf(model);
  const certified = isTrained(model.spec) ? certifiedOf(model, members) : {};
  const spec = effectiveSpec(model);
  const best = isBestChosen(spec, servingPolicyOf(spec)) || isGossipCode(spec) ? model.status?.bestVersion : undefined;
  return {
    uid,
    name,
    generation,
    spec: withoutService(spec),
    ...pretrainedOf(model),
    probeSeed: probeSeed(uid),
    ...(Object.keys(labels).length === 0 ? {} : { labels }),
    ...certified,
    ...(best && { best: { version: best.cid, age: best.age } }),
    ...apiKeys,
  };
}

/** Seed that all validators derive from the model's uid: 31 bits of its digest. */
export const probeSeed = (uid: string): number =>
  createHash('sha256').update(uid).digest().readUInt32BE(0) & 0x7f_ff_ff_ff;

function placementsOf({ models, shards }: NetworkWorld, peers: ReadonlyMap<string, string>): readonly Placement[] {
  const named = new Map(models.map((model) => [model.metadata.name, model]));
  return [...shards].sort(byName).flatMap((shard) => {
    const model = named.get(shard.spec.modelRef.name);
    if (model === undefined || shard.metadata.deletionTimestamp !== undefined) return [];
    const { index, of, layers } = shard.spec;
    const versionCid = numberedCidOf(shard, model) ?? shard.spec.versionCid;
    if (versionCid !== undefined && isVersionNumber(versionCid)) return []; // no stored version has that number
    const holders = (shard.status?.holders ?? [])
      .map(({ node }) => peers.get(node))
      .filter((peer) => peer !== undefined)
      .sort();
    return [
      {
        model: modelUid(model),
        index,
        of,
        holders,
        ...(versionCid === undefined ? {} : { versionCid }),
        ...(layers && isManaged(shard.metadata.labels ?? {}) && { layers }),
      },
    ];
  });
}

/** Addresses of running pods, by peer id. They contain IPs, so an operator outside the cluster needs no cluster DNS. */
export function dialable(world: {
  readonly nodes: readonly Omit<NetworkNode, 'hasOwnKey'>[];
}): ReadonlyMap<string, string> {
  return new Map(
    world.nodes.flatMap(({ node, pod }) => {
      const { podIP } = pod?.status ?? {};
      const { peerId } = node.status ?? {};
      if (peerId === undefined || podIP === undefined || pod?.metadata.deletionTimestamp !== undefined) return [];
      if (pod?.status?.phase !== 'Running' && !isPodReady(pod)) return [];
      const family = podIP.includes(':') ? 'ip6' : 'ip4';
      return [[peerId, `/${family}/${podIP}/tcp/${PORTS.p2p}`]] as const;
    }),
  );
}
