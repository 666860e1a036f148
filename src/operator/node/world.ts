import type { Existing, Node, PersistentVolumeClaim, Pod, Service } from '../../lib/kube/index.ts';
import type { ModelShard, StakeKeyReservation, ValidatorNode } from '../kinds.ts';
import type { CharteredVote } from '../network/chartered-peers.ts';
import type { Place } from '../queue/queued-pod.ts';
import type { DesiredCondition } from '../reconcile/conditions.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import type { Conviction } from '../reports/confirmed-convictions.ts';
import type { DoubleVote } from '../reports/proven-evidence.ts';
import type { ReceivedReport } from '../reports/received-report.ts';
import type { PodSetting } from './children/pod.ts';
import type { ForceDeletedPod } from './force-deleted-pod.ts';
import type { Heirs } from './heirs.ts';
import type { Keeping } from './kept/keeping.ts';
import type { KeyHolder } from './key-holder.ts';
import type { KeySecret } from './keys.ts';
import type { FailedPod } from './pod-failures.ts';
import type { UploadHandover } from './upload-handover.ts';

/** Everything known about one validator at one moment. Its plan and its status depend on nothing else. */
export interface NodeWorld {
  readonly node: Existing<ValidatorNode>;
  /** Unix ms. */
  readonly now: number;
  /** The namespace is being deleted, so nothing is created and no deletion is delayed. */
  readonly namespaceTerminating: boolean;
  readonly identity: KeySecret;
  readonly stake: KeySecret;
  /** Name of another ValidatorNode in the namespace that used this identity key first. */
  readonly duplicateIdentity: string | undefined;
  /** The reservation of the stake key in the Secret, or of the recorded one if the Secret is missing. */
  readonly reservation: Existing<StakeKeyReservation> | undefined;
  /** If the stake key has no reservation, but another signer may use it: who does. */
  readonly keyHeld: KeyHolder | undefined;
  readonly volume: Existing<PersistentVolumeClaim> | undefined;
  readonly service: Existing<Service> | undefined;
  readonly pod: Existing<Pod> | undefined;
  /** With `spec.queue`: where a pod that is not admitted yet belongs. Undefined while the fleet lacks validators. */
  readonly place?: Place | undefined;
  /** Its last pod, if that has disappeared and may still run. */
  readonly forceDeleted: ForceDeletedPod | undefined;
  /** Set if the pod has failed. */
  readonly failed?: FailedPod | undefined;
  /** The Node that the pod runs on. */
  readonly kubeNode: Existing<Node> | undefined;
  /** Whether every Node has a zone. Only looked up while the validator has no pod. */
  readonly hasZones?: boolean;
  /** Undefined while there is no authority key: no pod is created without it. */
  readonly setting: PodSetting | undefined;
  /** Whether a Model names it in `data.ownFiles`. */
  readonly hasOwnFiles?: boolean;
  /** How long the slowest Model with code may take for one update, in ms. */
  readonly longestRoundMs?: number;
  /** Whether its network has a pretrained model, whose answers can take minutes. */
  readonly hasLongRequests?: boolean;
  /** Why there is no authority key. Also undefined while the operator has not read or created it yet. */
  readonly authorityProblem: string | undefined;
  /** The recorded charter contains its peer id. No pod is created before that. */
  readonly isInCharter: boolean;
  /** Its vote in that charter. */
  readonly vote?: CharteredVote | undefined;
  /** Set if a foreign ConfigMap has the charter's name, so that no charter can be recorded. */
  readonly charterTaken?: string | undefined;
  /** Shards whose status lists this validator as a holder. */
  readonly holding: readonly ModelShard[];
  /** Only while it is cordoned, stopped or being deleted: its uploads that too few others have. */
  readonly uploads?: readonly UploadHandover[];
  readonly heirs?: Heirs | undefined;
  /** Its condition PodReady, if it must not run before the validators that have a Model do. */
  readonly modelAtRest?: DesiredCondition | undefined;
  /** Only while it is being deleted, or its volume is marked as kept. */
  readonly keeping?: Keeping | undefined;
  /** The charter names it as a seat of a joint network. Only looked up while it is being deleted. */
  readonly hasSeat?: boolean;
  /** A kept volume whose validator must join the network before this one starts. */
  readonly awaitedVolume?: PersistentVolumeClaim | undefined;
  /** Number of other validators in the network, without those of fleets that are scaled to zero. */
  readonly others: number;
  /** Its last report, and how others rate it; undefined if it has not reported. */
  readonly received: ReceivedReport | undefined;
  /** Proof that its stake key has voted twice for one height, if the operator has received one. */
  readonly evidence?: DoubleVote | undefined;
  readonly conviction?: Conviction | undefined;
  /** Why its pod must not be disrupted now; undefined if it may be. */
  readonly disruptionBlocker: () => string | undefined;
  /** The operator has listened to the network for long enough to call a validator silent. */
  readonly listening: boolean;
  /** What the API server refused in this reconcile. */
  readonly refused: readonly Refusal[];
}
