import {
  ACCUSATION_REASONS,
  type FleetConditionType,
  type ModelConditionType,
  type NetworkConditionType,
  type NodeConditionType,
  PRETRAINED_REASONS,
  REASONS,
  type Reason,
  type ShardConditionType,
  UNTRAINABLE,
} from '../conditions.ts';
import type { KindName } from '../kinds.ts';
import { UNAUDITED_REASONS } from '../model/audit.ts';
import { LEAKS } from '../model/held-out.ts';

/** The reasons that a condition has while it is not True. */
export interface ConditionReasons {
  readonly reasons: readonly Reason[];
  /** Where it has other reasons from, as the end of a sentence. */
  readonly or?: string;
}

/** Errors of the API server that need a user. */
const REFUSALS: readonly Reason[] = [REASONS.NameTaken, REASONS.Forbidden, REASONS.SpecInvalid];

const kstatus = {
  Reconciling: { reasons: [REASONS.Reconciled], or: 'that of `Ready`' },
  Stalled: { reasons: [REASONS.Reconciled], or: 'that of `Ready`' },
} as const;

const node: Readonly<Record<NodeConditionType, ConditionReasons>> = {
  Ready: {
    reasons: [
      REASONS.Deleting,
      REASONS.Paused,
      REASONS.ScaledToZero,
      REASONS.DataChanged,
      REASONS.VolumeFull,
      ...REFUSALS,
    ],
    or: 'that of `KeysReady`, `PodReady` or `Connected`',
  },
  ...kstatus,
  KeysReady: {
    reasons: [
      REASONS.Pending,
      REASONS.KeyMissing,
      REASONS.KeyMalformed,
      REASONS.KeyInUse,
      REASONS.KeyRevoked,
      REASONS.KeyUsedElsewhere,
      REASONS.HistoryGap,
      REASONS.NameTaken,
    ],
  },
  PodReady: {
    reasons: [
      REASONS.Pending,
      REASONS.InProgress,
      REASONS.ScaledToZero,
      REASONS.WaitingForModel,
      REASONS.FleetSuspended,
      REASONS.ImagePullFailed,
      REASONS.Unschedulable,
      REASONS.SchedulingGated,
      REASONS.NoGpuFree,
      REASONS.VolumePending,
      REASONS.PodNotReady,
      REASONS.CrashLooping,
      REASONS.OutOfMemory,
      REASONS.PodFailed,
      REASONS.NodeLost,
    ],
  },
  Connected: { reasons: [REASONS.Pending, REASONS.NoReports, REASONS.NoPeers] },
  ShardsHeld: { reasons: [REASONS.Pending, REASONS.InProgress, REASONS.NoReports] },
  Learning: {
    reasons: [
      REASONS.Pending,
      REASONS.NoReports,
      REASONS.TargetReached,
      REASONS.EarlyStopped,
      REASONS.EpochsCompleted,
      REASONS.RoundsCompleted,
      REASONS.StoppedForHarm,
      REASONS.WaitingForCode,
      REASONS.PrivacyBudgetSpent,
      REASONS.JobPaused,
      REASONS.Suspended,
      REASONS.LearnsAlone,
      REASONS.Stuck,
      REASONS.Reconciled,
      REASONS.Downloading,
      ...UNTRAINABLE,
    ],
  },
  Checkpointed: {
    reasons: [REASONS.Pending, REASONS.NoReports, REASONS.CheckpointFailed, REASONS.CheckpointUnusable],
  },
  VolumeSized: { reasons: [REASONS.Pending, REASONS.InProgress, REASONS.VolumeNotResized] },
  BackendReady: { reasons: [REASONS.Pending, REASONS.GpuNotUsed, REASONS.GpuLost] },
  OwnDataFit: {
    reasons: [REASONS.Pending, REASONS.NoReports, REASONS.Reconciled, REASONS.OwnDataMismatch, REASONS.OwnDataOutdated],
  },
  Drained: {
    reasons: [
      REASONS.Reconciled,
      REASONS.Draining,
      REASONS.FleetSuspended,
      REASONS.LastCopy,
      REASONS.UnderReplicated,
      REASONS.CapacityExceeded,
    ],
  },
  Trusted: { reasons: [REASONS.DoubleVote, ...ACCUSATION_REASONS] },
};

const fleet: Readonly<Record<FleetConditionType, ConditionReasons>> = {
  Ready: {
    reasons: [
      REASONS.Deleting,
      REASONS.InProgress,
      REASONS.ValidatorsNotReady,
      REASONS.SuspendRefused,
      REASONS.UnderReplicated,
      REASONS.CapacityExceeded,
      REASONS.UpgradePaused,
      REASONS.UpgradeRolledBack,
      ...REFUSALS,
    ],
    or: 'that of a validator',
  },
  ...kstatus,
  Progressing: { reasons: [REASONS.Reconciled], or: 'that of `Ready` or `Converged`' },
  Converged: {
    reasons: [REASONS.InProgress, REASONS.Paused, REASONS.UpgradePaused, REASONS.UpgradeRolledBack],
  },
};

const model: Readonly<Record<ModelConditionType, ConditionReasons>> = {
  Ready: {
    reasons: [
      REASONS.NotInAgreement,
      REASONS.SuspendRefused,
      REASONS.PrivacyBudgetExceeded,
      REASONS.Suspended,
      REASONS.Pending,
      REASONS.InProgress,
      REASONS.Deleting,
      REASONS.ScaledToZero,
      REASONS.Asleep,
      REASONS.TooFewValidators,
      REASONS.NoReports,
      REASONS.QuorumLost,
      REASONS.Stuck,
      REASONS.ApiKeyMissing,
      REASONS.ApiKeyInvalid,
      REASONS.VersionNotFound,
      REASONS.VersionLost,
      ...REFUSALS,
      REASONS.Downloading,
      REASONS.VolumeFull,
      REASONS.UnderReplicated,
      REASONS.CapacityExceeded,
      REASONS.ValidatorsOutdated,
      REASONS.ApiKeyUnreadable,
      REASONS.WaitingForCode,
      REASONS.VersionsRejected,
      REASONS.StoppedForHarm,
      REASONS.NothingTrained,
      REASONS.NotReproduced,
      REASONS.ServingFailed,
      ...UNTRAINABLE,
    ],
  },
  ...kstatus,
  Learning: {
    reasons: [
      REASONS.Pending,
      REASONS.NoReports,
      REASONS.ScaledToZero,
      REASONS.Asleep,
      REASONS.TargetReached,
      REASONS.EarlyStopped,
      REASONS.EpochsCompleted,
      REASONS.RoundsCompleted,
      REASONS.StoppedForHarm,
      REASONS.NothingTrained,
      REASONS.VersionsRejected,
      REASONS.WaitingForCode,
      REASONS.RuntimeRefused,
      REASONS.CodeFailed,
      REASONS.PrivacyBudgetSpent,
      REASONS.PrivacyBudgetExceeded,
      REASONS.JobPaused,
      REASONS.Suspended,
      REASONS.VersionNotFound,
      REASONS.QuorumLost,
      REASONS.Stuck,
    ],
  },
  Converged: {
    reasons: [REASONS.Pending, REASONS.BelowTarget, REASONS.TooFewValidators, REASONS.ScaledToZero, REASONS.Asleep],
  },
  Replicated: {
    reasons: [
      REASONS.NoVersion,
      REASONS.VersionLost,
      REASONS.ScaledToZero,
      REASONS.Asleep,
      REASONS.UnderReplicated,
      REASONS.CapacityExceeded,
    ],
  },
  Serving: {
    reasons: [
      REASONS.Pending,
      REASONS.InProgress,
      REASONS.NoReports,
      REASONS.TooFewValidators,
      REASONS.ScaledToZero,
      REASONS.Asleep,
      REASONS.ApiKeyMissing,
      REASONS.ApiKeyInvalid,
      REASONS.ApiKeyUnreadable,
      REASONS.VersionNotFound,
      REASONS.VersionLost,
      REASONS.ValidatorsOutdated,
      REASONS.ServingFailed,
      ...REFUSALS,
      ...PRETRAINED_REASONS,
      REASONS.VolumeFull,
    ],
  },
  Promoted: { reasons: [REASONS.InProgress, REASONS.HeldBack, REASONS.PromotionRequired] },
  Improving: { reasons: [REASONS.NoVersion, REASONS.Plateau] },
  Cooperating: { reasons: [REASONS.WeightsRefused, REASONS.VersionsRejected] },
  HeldOut: { reasons: [REASONS.NeverTrainedOn, REASONS.SplitKept, REASONS.RepeatedGroups, ...LEAKS] },
  BackendReady: { reasons: [REASONS.Pending, REASONS.GpuNotUsed] },
  BackedUp: { reasons: [REASONS.Pending, REASONS.BackupFailed, REASONS.BackupExists] },
  WorkersReady: {
    reasons: [
      REASONS.Pending,
      REASONS.CannotHost,
      REASONS.WorkersPaused,
      REASONS.Deleting,
      REASONS.CannotHire,
      REASONS.CannotPay,
      REASONS.OfferPending,
      ...REFUSALS,
    ],
  },
  Audited: {
    reasons: [
      REASONS.Pending,
      REASONS.NoReports,
      REASONS.ScaledToZero,
      REASONS.TooFewValidators,
      REASONS.ValidatorsOutdated,
      ...UNAUDITED_REASONS,
    ],
  },
};

const shard: Readonly<Record<ShardConditionType, ConditionReasons>> = {
  Ready: {
    reasons: [
      REASONS.SpecInvalid,
      REASONS.InProgress,
      REASONS.NoVersion,
      REASONS.VersionLost,
      REASONS.ScaledToZero,
      REASONS.UnderReplicated,
      REASONS.CapacityExceeded,
      REASONS.InsufficientMemory,
    ],
  },
  ...kstatus,
  Available: {
    reasons: [
      REASONS.SpecInvalid,
      REASONS.NoVersion,
      REASONS.VersionLost,
      REASONS.ScaledToZero,
      REASONS.UnderReplicated,
    ],
  },
  FullyReplicated: {
    reasons: [
      REASONS.SpecInvalid,
      REASONS.NoVersion,
      REASONS.VersionLost,
      REASONS.ScaledToZero,
      REASONS.UnderReplicated,
      REASONS.Repairing,
      REASONS.CapacityExceeded,
      REASONS.InsufficientMemory,
    ],
  },
};

const network: Readonly<Record<NetworkConditionType, ConditionReasons>> = {
  Ready: {
    reasons: [REASONS.Pending, ...REFUSALS],
    or: 'that of `SeatsReady`, `Agreed`, `ModelsCreated` or `QuorumReachable`, and without `owner` that of `ChainConnected`',
  },
  ...kstatus,
  SeatsReady: {
    reasons: [REASONS.Pending, REASONS.SeatMissing, REASONS.SeatChanged, REASONS.AddressMissing, REASONS.NameTaken],
  },
  Agreed: {
    reasons: [
      REASONS.NoAgreement,
      REASONS.WaitingForSignatures,
      REASONS.AgreementRefused,
      REASONS.ModelInTheWay,
      REASONS.DebtsUnpaid,
      REASONS.NotInAgreement,
    ],
  },
  Settled: { reasons: [REASONS.WaitingForSignatures, REASONS.AgreementRefused, REASONS.AgreementsConflict] },
  ModelsCreated: { reasons: [REASONS.NoAgreement, REASONS.InProgress, REASONS.NameTaken, REASONS.SpecInvalid] },
  Connected: { reasons: [REASONS.NoAgreement, REASONS.NoReports, REASONS.OwnerUnreachable] },
  QuorumReachable: { reasons: [REASONS.NoAgreement, REASONS.NoReports, REASONS.QuorumLost] },
  ChainConnected: {
    reasons: [
      ...[REASONS.Pending, REASONS.ChainUnreachable, REASONS.ChainBehind, REASONS.WrongDeployment],
      ...[REASONS.SecretInvalid, REASONS.ModelInTheWay, REASONS.NoAgreement, REASONS.NotInAgreement],
      REASONS.DebtsUnpaid,
      REASONS.ChainUnsupported,
    ],
  },
  GasAvailable: {
    reasons: [
      ...[REASONS.Pending, REASONS.GasLow, REASONS.SecretInvalid, REASONS.NameTaken],
      ...[REASONS.ChainUnreachable, REASONS.ChainBehind, REASONS.WrongDeployment],
    ],
  },
  StatementsSettled: { reasons: [REASONS.Pending, REASONS.WaitingForDeposits, REASONS.StatementsOverdue] },
  BondsSafe: {
    reasons: [
      REASONS.Pending,
      REASONS.CannotAnswer,
      REASONS.ChallengeUnanswered,
      REASONS.ChallengeNotFound,
      REASONS.BondLost,
    ],
  },
};

/** Reasons by kind and condition, for the reference. */
export const CONDITION_REASONS: Readonly<Record<KindName, Readonly<Record<string, ConditionReasons>>>> = {
  ValidatorNode: node,
  ValidatorFleet: fleet,
  Model: model,
  ModelShard: shard,
  Network: network,
  StakeKeyReservation: {
    Ready: { reasons: [REASONS.InProgress, REASONS.NodeLost, REASONS.KeyRevoked] },
    ...kstatus,
  },
};
