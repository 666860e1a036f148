import type { TrainedRows } from '../../api/index.ts';
import {
  type BaseVersion,
  isTraining,
  type LayerRange,
  type Lead,
  type ModelSpec,
  type OwnReading,
  type PretrainedPin,
  type TrainingSpec,
  trains,
} from '../../api/index.ts';
import type { ChainCharter } from './chain-charter.ts';
import type { RollbackLedger } from './rollbacks.ts';
import type { EarlierVoting, VotingEntry } from './voting.ts';

/**
 * What a member may do. Validators learn, vote and hold chunks. A server only answers requests. An observer (the operator) only listens.
 * A user sends requests to validators; its gossip messages are ignored.
 */
export type Role = 'validator' | 'server' | 'observer' | 'user';

/** A peer that may take part in the network. */
export interface Member {
  /** libp2p peer id (`12D3KooW...`). */
  readonly peerId: string;
  /** Name of the ValidatorNode, or `operator`. */
  readonly name: string;
  /** Compressed secp256k1 public key in hex (66 characters); empty for members that do not vote. */
  readonly stakeKey: string;
  /** Voting weight: the amount staked, 0 for members that do not vote. */
  readonly weight: number;
  /** How much its reputation lets its weight count in the majority and in the turns to propose, in percent. Absent: 100. */
  readonly factor?: number;
  /** Its factor before the last change of the factors. Absent: the same. */
  readonly earlierFactor?: number;
  readonly role: Role;
  /** Those labels of its ValidatorNode that the selectors of Models ask for. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Unix seconds when the membership ends; 0: never. */
  readonly notAfter: number;
  /** Unix seconds since its stake key may be in use: since the member exists, or 0 for a key that may be older. Absent where it does not matter. */
  readonly since?: number;
  /** Requested size of its volume in bytes. The volume itself may be larger. Absent for members without one. */
  readonly storage?: number;
  /** Multiaddrs to dial, such as `/dns4/flock-0.ns.svc/tcp/4001`; empty for a member that only dials. */
  readonly addresses: readonly string[];
  /**
   * In a joint network, the owner whose seat this is. Absent for all other members, which have no weight there. A seat of another owner is
   * named `<owner>.<index>`, and has the addresses of its joint port.
   */
  readonly owner?: string;
  /** Set for operators from 0.4.0. Earlier ones leave uploads out of the charter, which must not delete them. */
  readonly knowsUploads?: true;
  /** Set for the operator: the uids of models that the charter lacks, and whose versions and files must stay. */
  readonly keptModels?: readonly string[];
}

/** The agreement under which a network of several owners runs. */
export interface JointCharter {
  /** Digest of the first agreement, 64 hex digits. */
  readonly id: string;
  /** The owner whose authority signed the charter. */
  readonly owner: string;
  /** Number of the newest complete agreement. */
  readonly number: number;
  /** Owners to whose seats nobody connects. They remain members, and their votes count when others pass them on. */
  readonly blocked: readonly string[];
  /** The agreement names a chain. Unlike `Charter.chain`, it is the same for all owners. */
  readonly isOnChain?: true;
}

/** A model that the network learns, with one generation of its spec. */
export interface CharterModel {
  readonly uid: string;
  readonly name: string;
  readonly generation: number;
  readonly spec: ModelSpec;
  /** The files of `architecture.pretrained`, once validators with most of the stake have reported the same. */
  readonly pin?: PretrainedPin;
  /** The version with those files, once validators with most of the stake have verified it. */
  readonly base?: BaseVersion;
  /** Seed that selects the reference set: the rows on which validators score updates. */
  readonly probeSeed: number;
  /** Labels of the Model object, to find it by; absent where it has none. */
  readonly labels?: Readonly<Record<string, string>>;
  /**
   * The newest certified version when the charter was issued. New validators trust it because the authority signed the charter: they may not
   * be able to check the certificate, since its signers may have left.
   */
  readonly certified?: { readonly version: string; readonly age: number };
  /** With `data.probe: own`, where no manifest names it: the best version when the charter was issued. Releases before 0.6.0 ignore it. */
  readonly best?: { readonly version: string; readonly age: number };
  /** The versions that have answered, as the operator has recorded them. The authority vouches for them as for `certified`. */
  readonly history?: CharterHistory;
  /** SHA-256 of the model's uid, a zero byte and the API key, in hex. Absent if the spec names no key, or if it cannot be read. */
  readonly apiKeyDigest?: string;
  /** That of a second key, during a rotation. Releases before 0.4.0 ignore it. */
  readonly previousApiKeyDigest?: string;
  /**
   * How the ValidatorNodes with a file of their own write it, those that are alike together. With it and `data.ownFiles`, every pod knows
   * the mapping of its site. Absent if no validator has a mapping or a dialect.
   */
  readonly nodeReadings?: readonly (OwnReading & { readonly nodes: readonly string[] })[];
  /** CID of its files in `data.source.configMap`, as an upload. Present while a pod does not mount them. */
  readonly configMapCid?: string;
  /** Present while `certified` names a version that nobody has, only so that no key votes twice for a height. See after-loss.ts. */
  readonly isLost?: true;
  /**
   * When its versions were last lost, in unix seconds. It stays when later ones are certified, since they must not replace the backup of
   * earlier ones. Absent for an agreed model, which comes back from the other owners.
   */
  readonly lostAt?: number;
  /** Present if the spec has `code`, once the operator has made the token of its training pods. */
  readonly code?: {
    /** SHA-256 of the token's text, in hex. */
    readonly tokenDigest: string;
    /** The last version of the present spec is certified, so no training pod will come. */
    readonly isFinished?: true;
    /** As `status.code.predictors`, with the CID of each upload. */
    readonly predictors?: readonly { readonly id: string; readonly upload?: string; readonly isRunning?: true }[];
  };
  /** Present if the spec has `learning.epochs`. */
  readonly trained?: TrainedRows;
  /** The voting sets of its heights, ascending by `from`. Absent, and for heights below the first entry: the members vote. */
  readonly voting?: readonly VotingEntry[];
  /** In a joint network, the other seats that have voted on this model. The newest come first. */
  readonly earlierVoting?: readonly EarlierVoting[];
  /** The first height for which the earlier factors of the members no longer count. Absent: 0. */
  readonly factorsFrom?: number;
  /** Present if the spec has `learning.privacy`. */
  readonly privacy?: PrivacyLedger;
  /** With `learning.workers`: those that this owner has invited, then the enlisted ones, oldest first. Absent if there are none. */
  readonly workers?: readonly CharterWorker[];
  /** The name of the only validator that admits them. Absent: all do. */
  readonly workersHost?: string;
  /** Present with `learning.workers.rollback`, and for good after the first rollback. */
  readonly rollback?: RollbackLedger;
}

/** A version of a model's history. */
export interface CharteredVersion {
  readonly version: string;
  readonly age: number;
  readonly lead?: Lead;
}

/** What validators that are new, or were away, need to know about the versions that have answered. */
export interface CharterHistory {
  /** Only with `serving.gate` or a pin: the version that answered when the charter was issued. Better ones may have replaced it since. */
  readonly approved?: CharteredVersion;
  /** Present while the gate holds a later version back. */
  readonly isHeld?: true;
  /** Those that answered before a change or a rollback. They are kept and replicated. The one that answered last comes first. */
  readonly earlier: readonly CharteredVersion[];
}

/** A peer that may compute tasks of one model. It is no member. */
export interface CharterWorker {
  readonly peerId: string;
  readonly name: string;
  /** Unix seconds when the invitation ends. */
  readonly notAfter: number;
  /** Set once a host has reported that it dropped the worker. No host admits it again. */
  readonly dropped?: true;
  /** Set if it has enlisted: the name of its deposit in the contract, its wallet, and the amount in the token's smallest unit. */
  readonly deposit?: { readonly key: `0x${string}`; readonly owner: `0x${string}`; readonly amount: string };
}

/** The spent steps of DP-SGD of this owner's validators. Steps are numbered from 0. */
export interface PrivacyLedger {
  /** Identifies the budget that they count in. */
  readonly terms: string;
  /** Number of steps that were ever leased. */
  readonly spent: number;
  /** With code: how many of them the status of the Model shows. Later ones are not taken until it does. */
  readonly shown?: number;
  /** The newest leases: `holder` may take the steps from `from` to below `to`. */
  readonly leases: readonly { readonly holder: string; readonly from: number; readonly to: number }[];
}

/** Maximum number of leases of a model in a charter. */
export const MAX_LEASES = 256;

export const MAX_CHARTER_MODELS = 256;

/** Whether the charter names this version as certified. */
export const isVouchedFor = (
  { version, age }: { readonly version: string; readonly age: number },
  model: CharterModel,
): boolean => vouchedVersions(model).some((one) => one.version === version && one.age === age);

/** The versions that the charter names as certified: the newest, the best, the approved one, the earlier ones, and the restore points. */
export function vouchedVersions({ certified, best, history, rollback }: CharterModel): readonly CharteredVersion[] {
  const points = rollback?.points.flatMap(({ version, age }) => (version === undefined ? [] : { version, age })) ?? [];
  return [certified, best, history?.approved, ...(history?.earlier ?? []), ...points].filter(
    (one) => one !== undefined,
  );
}

/** A model that has data. Others are pretrained models that are only stored and served. */
export type TrainingModel = CharterModel & { readonly spec: TrainingSpec };
export const hasData = (model: CharterModel): model is TrainingModel => isTraining(model.spec);

/** Maximum number of labels of a model in a charter. */
export const MAX_MODEL_LABELS = 32;

/** Who holds shard `index` of `of` of a model's versions. */
export interface Placement {
  /** uid of the model. */
  readonly model: string;
  readonly index: number;
  readonly of: number;
  /** Peer ids. */
  readonly holders: readonly string[];
  /** CID of the manifest that the shard is pinned to; absent: the latest certified version. */
  readonly versionCid?: string;
  /** With `spec.pipeline`: the stage that the holders run. */
  readonly layers?: LayerRange;
}

/** A model whose spec this version cannot read, because a newer operator wrote it. */
export interface UnreadableModel extends Omit<CharterModel, 'spec'> {
  /** As it was written, for the operator to pass on. Never train it. */
  readonly rawSpec: unknown;
  /** Names the field. */
  readonly message: string;
}

/** The members, models and placements of a network, as the operator decided them. A higher `seq` always replaces a lower one. */
export interface Charter {
  /** `namespace/network`. */
  readonly network: string;
  readonly seq: number;
  /** Unix seconds. */
  readonly issuedAt: number;
  readonly members: readonly Member[];
  readonly models: readonly CharterModel[];
  readonly placements: readonly Placement[];
  /** Absent in a network of one owner. */
  readonly joint?: JointCharter;
  /** Absent in a network without a chain. */
  readonly chain?: ChainCharter;
  /** When the factors last changed, in unix seconds. Absent once no member has an earlier factor. */
  readonly factorsAt?: number;
  /** Models that `openCharter` left out of `models`, to be reported. Not part of the signed charter. */
  readonly unreadable?: readonly UnreadableModel[];
}

/** The uids of models that nobody trains or serves, but that stay on the volumes. */
export const keptModelsOf = (charter: Partial<Pick<Charter, 'members'>> | undefined): readonly string[] =>
  charter?.members?.find(({ role }) => role === 'observer')?.keptModels ?? [];

/** The members that train a model and vote on its versions. */
export const trainersOf = (members: readonly Member[], { spec }: Pick<CharterModel, 'spec'>): readonly Member[] =>
  members.filter((member) => trains(member, spec));

/** Whether a member is a seat of a joint network, of any owner. */
export const isSeat = (member: Pick<Member, 'owner'>): boolean => member.owner !== undefined;

/** Whether a member is a seat of another owner. */
export const isForeign = (charter: Pick<Charter, 'joint'>, member: Pick<Member, 'owner'>): boolean =>
  member.owner !== undefined && member.owner !== charter.joint?.owner;

/** The members without the seats of other owners. */
export const localMembers = (charter: Pick<Charter, 'joint' | 'members'>): readonly Member[] =>
  charter.joint === undefined ? charter.members : charter.members.filter((member) => !isForeign(charter, member));

/** The name of the network in votes, certificates and manifests. All owners of a joint network use the same one. */
export const wireName = (charter: Pick<Charter, 'joint' | 'chain' | 'network'>): string =>
  charter.joint?.id ?? charter.chain?.network ?? charter.network;

/** Whether a certificate or a manifest can be of this network. One owner's versions from before it named a chain carry `namespace/network`. */
export const isVersionName = (charter: Pick<Charter, 'joint' | 'chain' | 'network'>, name: string): boolean =>
  name === wireName(charter) || (charter.joint === undefined && name === charter.network);

/** Whether the membership has not ended at `nowSeconds` (unix seconds). */
export function isCurrent(member: Member, nowSeconds: number): boolean {
  return member.notAfter === 0 || nowSeconds <= member.notAfter;
}

/** Members whose membership has not ended at `nowSeconds` (unix seconds), by peer id. */
export function currentMembers(charter: Charter, nowSeconds: number): ReadonlyMap<string, Member> {
  return new Map(charter.members.filter((m) => isCurrent(m, nowSeconds)).map((m) => [m.peerId, m]));
}

/** Identifies the charter that a peer uses. */
export interface Head {
  readonly seq: number;
  /** CID of the root, as text. */
  readonly charter: string;
}

/**
 * Whether charter `a` replaces `b`: the higher number wins. An authority that was restored from a backup may sign two charters with the same
 * number. Then the greater CID wins, so that all peers choose the same one.
 */
export function replaces(a: Head, b: Head | undefined): boolean {
  return b === undefined || a.seq > b.seq || (a.seq === b.seq && a.charter > b.charter);
}
