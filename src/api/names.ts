import { createHash } from 'node:crypto';

/** API group of every kind. */
export const GROUP = 'murmuration.dev';
/** The only served version of the group. */
export const VERSION = 'v1alpha1';
/** `apiVersion` of our kinds. */
export const API_VERSION = `${GROUP}/${VERSION}` as const;

/** Labels on the objects that the operator creates. Selectors and NetworkPolicies depend on them. */
export const LABELS = {
  /** Name of the ValidatorFleet that the object belongs to. */
  fleet: 'murmuration.dev/fleet',
  /** Name of the network. Every validator pod has it, so that a NetworkPolicy can select the pods. */
  network: 'murmuration.dev/network',
  /** Name of the ValidatorNode that the object belongs to. */
  node: 'murmuration.dev/node',
  /** Name of the Model that the object belongs to. */
  model: 'murmuration.dev/model',
  /** On a ConfigMap: name of a Model whose versions stay when it is deleted, for as long as that ConfigMap does. */
  keptModel: 'murmuration.dev/kept-model',
  /** Index of the ModelShard within its model, in decimal. */
  shard: 'murmuration.dev/shard',
  /** Hash of the fleet's template that a ValidatorNode was made from. */
  templateHash: 'murmuration.dev/template-hash',
  /** `true` on the pod of a seat that other owners connect to, so that a NetworkPolicy can open its port. */
  exposedSeat: 'murmuration.dev/exposed-seat',
  /** On a training pod or a serving pod: name of the Model whose code it runs. */
  trainingModel: 'murmuration.dev/training-model',
  /** On a training pod: name of the ValidatorNode that it trains for. */
  trainingFor: 'murmuration.dev/training-for',
  /** On a serving pod: name of the ValidatorNode for which it computes answers. */
  servingFor: 'murmuration.dev/serving-for',
  /** On a serving pod: the id of its entry in `status.code.predictors`. */
  predictor: 'murmuration.dev/predictor',
} as const;

/** Annotations that the operator reads or writes. */
export const ANNOTATIONS = {
  /** Hash of the pod that the operator planned. A pod with another hash is replaced. */
  podHash: 'murmuration.dev/pod-hash',
  /**
   * Set by a user to confirm that a pod on a lost node has stopped permanently, so that it can be replaced. Value: the pod's
   * uid.
   */
  podIsGone: 'murmuration.dev/pod-is-gone',
  /** Set by a user to delete a ValidatorNode at once, and to give up the versions and files that only it has. Value: its uid. */
  skipDrain: 'murmuration.dev/skip-drain',
  /** On the volume of a deleted ValidatorNode: the last copies that it and the keys are kept for, as JSON. */
  keptFor: 'murmuration.dev/kept-for',
  /** Set by a user so that a Model does not wait for verdicts on its workers, or a Network for its debts. Value: its uid. */
  skipWait: 'murmuration.dev/skip-wait',
  /** On a StakeKeyReservation: when the key was revoked (RFC 3339). No validator can use it any more. */
  revoked: 'murmuration.dev/revoked',
  /**
   * Set by a user on a ValidatorFleet to resume an update that waits, was paused or was rolled back. Value: its
   * status.upgrade.since, so that it counts only for what the user has seen.
   */
  resumeUpgrade: 'murmuration.dev/resume-upgrade',
  /** On a Model, from its creation: the uid of the model of an agreement that it stands for. */
  agreedUid: 'murmuration.dev/agreed-uid',
  /** On a Model whose spec was signed before it was written in this form: how the signed one spells it, so that its digests stay. */
  signedAs: 'murmuration.dev/signed-as',
  /** On a Model: the CID that `murmur rollback` has pinned. Unlike a pin without it, `murmur train` ends this one with new data. */
  rolledBackTo: 'murmuration.dev/rolled-back-to',
  /** On a Model: `latest`, if that was its `serving.version` before the rollback. It returns to it afterwards. */
  rolledBackFrom: 'murmuration.dev/rolled-back-from',
  /** On a Model: the CID of the version that `serving.gate.promoted` means, where that number alone is stale. */
  promotedVersion: 'murmuration.dev/promoted-version',
  /** On a Model: each new value wakes the sleeping fleets that train or serve it. */
  wake: 'murmuration.dev/wake',
  /** On a Model: each new value wakes the fleets that a request would wake. */
  wakeServing: 'murmuration.dev/wake-serving',
  /** On a Network: the invitation that `murmur network invite` has written, or that `accept` has answered. */
  invitation: 'murmuration.dev/invitation',
  /** On a Network: how these commands were told to read the owner's file. */
  reading: 'murmuration.dev/reading',
  /** On a Network: the files that they have written for other owners. */
  mailed: 'murmuration.dev/mailed',
  /** On a Model that the operator has created for a job. It names job and deployment. */
  job: 'murmuration.dev/job',
} as const;

/** Finalizer of ValidatorNodes: they are drained and release their stake key before they are removed. */
export const FINALIZER = 'murmuration.dev/validator';

/** Finalizer of Models while results of enlisted workers may have to be examined. */
export const VERDICTS_FINALIZER = 'murmuration.dev/verdicts';

/** Finalizer of Networks while they have `status.debts`. */
export const DEBTS_FINALIZER = 'murmuration.dev/debts';
/** Field manager for server-side apply. */
export const FIELD_MANAGER = 'murmuration';
/** Network of objects that name none. */
export const DEFAULT_NETWORK = 'default';

/** Name of the ConfigMap that a network's charter is recorded in. */
export const charterName = (network: string): string => `${network}-charter`;
/** Name of the ConfigMap in which the operator records the agreements of a joint network, with all signatures that it knows. */
export const agreementsName = (network: string): string => `${network}-agreements`;
/** Key of its data. */
export const AGREEMENTS_FILE = 'agreements.json';
/** Name of the ConfigMap that records what each private Model of a namespace has spent, also after its deletion. */
export const PRIVACY_LEDGER = 'murmuration-privacy-ledger';
/** Name of the ConfigMap, in the operator's namespace, that records which key signs charters. */
export const AUTHORITY_RECORD = 'murmuration-authority-record';
/** Keys of its data: the peer ids of the authority and of the operator. */
export const RECORD_FIELDS = { authority: 'authorityPeerId', overlay: 'overlayPeerId' } as const;

/**
 * Maximum name length of a ValidatorNode or Model: names of their children have suffixes and must fit into the 63 characters of a
 * label.
 */
export const NAME_MAX = 52;
/** Maximum name length of a ValidatorFleet: names of its ValidatorNodes have `-` and up to four digits more. */
export const FLEET_NAME_MAX = 47;

/** Name of the ValidatorNode with this ordinal in a fleet: `flock-0`. */
export const nodeName = (fleet: string, ordinal: number): string => `${fleet}-${ordinal}`;

/** The ordinal in the name of a fleet's ValidatorNode; undefined for a name that {@link nodeName} does not produce. */
export function ordinalOf(fleet: string, name: string): number | undefined {
  if (!name.startsWith(`${fleet}-`)) return undefined;
  const digits = name.slice(fleet.length + 1);
  return /^(0|[1-9][0-9]{0,8})$/.test(digits) ? Number(digits) : undefined;
}

/** Name of a ModelShard: `digits-0`. */
export const shardName = (model: string, index: number): string => `${model}-${index}`;

/** Name of the Service of a Model: `digits-serving`. The Services of a fleet's validators end with a number instead. */
export const serviceName = (model: string): string => `${model}-serving`;

/** Name of the Service by which other owners reach a seat: `flock-0-seat`. */
export const seatServiceName = (node: string): string => `${node}-seat`;

/**
 * Name of the StakeKeyReservation of a key: SHA-256 of the public key in lower-case hex (64 characters). Two validators with
 * the same key need the same object, so only one of them gets it.
 * @param publicKey the public key in lower-case hex
 */
export const reservationName = (publicKey: string): string =>
  createHash('sha256').update(Buffer.from(publicKey, 'hex')).digest('hex');

/** A CID shortened for a column: `bafk…q3e`. */
export const shortCid = (cid: string): string => (cid.length <= 9 ? cid : `${cid.slice(0, 4)}…${cid.slice(-3)}`);

/** The Secrets that the operator creates for the keys of a validator. */
export const KEY_SECRET_NAMES = {
  identity: (node: string): string => `${node}-identity`,
  stake: (node: string): string => `${node}-stake`,
} as const;
