import { z } from 'zod';

/** A condition in Kubernetes' standard shape (metav1.Condition). */
export const Condition = z.object({
  type: z.string().min(1).max(64).describe('What the condition is about: Ready, PodReady, ...'),
  status: z.enum(['True', 'False', 'Unknown']).describe('Whether the condition holds.'),
  reason: z
    .string()
    .min(1)
    .max(64)
    .describe('Reason for the status, in CamelCase. Stable across releases, so scripts can match it.'),
  message: z.string().max(4096).describe('What is wrong, and what to do about it.'),
  observedGeneration: z.int().min(0).optional().describe('Generation of the object that the condition is about.'),
  lastTransitionTime: z.string().max(64).meta({ format: 'date-time' }).describe('When status last changed.'),
});
export type Condition = z.output<typeof Condition>;

/** `status.conditions`: a map by type, so that appliers of different conditions do not overwrite each other. */
export const conditions = z
  .array(Condition)
  .max(16)
  .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['type'] })
  .describe('Conditions of the object. Ready is the first, and sums up the others.');

/** Condition types that every kind has. `kubectl wait`, Helm and Argo CD understand them (kstatus). */
export const COMMON_CONDITIONS = {
  /** The object is as its spec says, and works. The condition to wait for. */
  Ready: 'Ready',
  /** The operator is still making changes. */
  Reconciling: 'Reconciling',
  /** The operator cannot continue until somebody fixes the problem in the message. */
  Stalled: 'Stalled',
} as const;

/** Condition types of a ValidatorNode. */
export const NODE_CONDITIONS = {
  ...COMMON_CONDITIONS,
  /** Identity key and stake key exist and are valid, and the stake key is reserved for this validator. */
  KeysReady: 'KeysReady',
  /** The pod runs and its readiness probe passes. */
  PodReady: 'PodReady',
  /** The validator is connected to others of its network, or is the only one. */
  Connected: 'Connected',
  /** The validator holds every chunk assigned to it. */
  ShardsHeld: 'ShardsHeld',
  /** The validator is training. */
  Learning: 'Learning',
  /** Checkpoints can be written and read, so a restart loses at most one checkpoint interval of training. */
  Checkpointed: 'Checkpointed',
  /** The volume has the size of the spec. If it cannot get that size, the validator keeps its current volume. */
  VolumeSized: 'VolumeSized',
  /** The validator computes on a GPU, or none was asked for. */
  BackendReady: 'BackendReady',
  /** Only with spec.data: the present file is in use, and its columns have the values that the Models expect. */
  OwnDataFit: 'OwnDataFit',
  /** The validator is cordoned or being deleted, and others hold copies of all its chunks. */
  Drained: 'Drained',
  /** There is no evidence that the validator has voted twice, lied in a round, claimed training falsely, or forged an answer. */
  Trusted: 'Trusted',
} as const;
export type NodeConditionType = (typeof NODE_CONDITIONS)[keyof typeof NODE_CONDITIONS];

/** Condition types of a ValidatorFleet. */
export const FLEET_CONDITIONS = {
  ...COMMON_CONDITIONS,
  /** An update or a change of size is in progress. */
  Progressing: 'Progressing',
  /** Every validator runs the current template. */
  Converged: 'Converged',
} as const;
export type FleetConditionType = (typeof FLEET_CONDITIONS)[keyof typeof FLEET_CONDITIONS];

/** Condition types of a Model. */
export const MODEL_CONDITIONS = {
  ...COMMON_CONDITIONS,
  /** At least one validator is training the model. */
  Learning: 'Learning',
  /** learning.target is reached, also by the served version. */
  Converged: 'Converged',
  /** Every shard of the newest certified version is fully replicated. */
  Replicated: 'Replicated',
  /** The Service of the model exists, and validators answer requests as spec.serving says. */
  Serving: 'Serving',
  /** The best version since the last change of data or spec has passed serving.gate. Only models with a gate have this condition. */
  Promoted: 'Promoted',
  /** Training still finds better versions. Only models with validation rows have this condition. */
  Improving: 'Improving',
  /** The work of every validator is audited. Only models with learning.audit have this condition. */
  Audited: 'Audited',
  /** No test row or validation row was ever trained on. Models have this condition once their data are read. */
  HeldOut: 'HeldOut',
  /** No validator or owner keeps refusing the weights or versions of another one. A Model gets this condition when it is first False. */
  Cooperating: 'Cooperating',
  /** The code computes on the GPU that its training pods hold. Only models with code have this condition, while they hold one. */
  BackendReady: 'BackendReady',
  /** The best versions are written to backup.url. The message says how to restore the last one. Only models with backup have this condition. */
  BackedUp: 'BackedUp',
  /** The Service for workers leads to a validator that can give them tasks. Only models with learning.workers have this condition. */
  WorkersReady: 'WorkersReady',
} as const;
export type ModelConditionType = (typeof MODEL_CONDITIONS)[keyof typeof MODEL_CONDITIONS];

/** Condition types of a ModelShard. */
export const SHARD_CONDITIONS = {
  ...COMMON_CONDITIONS,
  /** At least one live validator holds every chunk. */
  Available: 'Available',
  /** As many validators as spec.replicas hold every chunk. */
  FullyReplicated: 'FullyReplicated',
} as const;
export type ShardConditionType = (typeof SHARD_CONDITIONS)[keyof typeof SHARD_CONDITIONS];

/** Condition types of a Network. */
export const NETWORK_CONDITIONS = {
  ...COMMON_CONDITIONS,
  /** Every seat has its keys and its address, and runs with the keys that the agreement names. */
  SeatsReady: 'SeatsReady',
  /** An agreement that lists us has all its signatures. */
  Agreed: 'Agreed',
  /** No other agreement waits for signatures. */
  Settled: 'Settled',
  /** Every model of the agreement has its Model object, with the agreed spec. */
  ModelsCreated: 'ModelsCreated',
  /** Our seats hear from every owner that is not blocked. */
  Connected: 'Connected',
  /** The seats that we hear from have enough weight to certify versions. */
  QuorumReachable: 'QuorumReachable',
  /** The operator reads finalized blocks of the chain in spec.chain, and the network uses that deployment. */
  ChainConnected: 'ChainConnected',
  /** The gas account can pay for transactions. */
  GasAvailable: 'GasAvailable',
  /** No statement is overdue. */
  StatementsSettled: 'StatementsSettled',
  /** Challenges of our keys are answered in time, and no bond was lost within a day. */
  BondsSafe: 'BondsSafe',
} as const;
export type NetworkConditionType = (typeof NETWORK_CONDITIONS)[keyof typeof NETWORK_CONDITIONS];

/** Reasons of conditions. They are part of the API and never change their meaning, since scripts and alerts match on them. */
export const REASONS = {
  /** Everything is as the spec says. */
  Reconciled: 'Reconciled',
  /** Not known yet, or waiting for something normal, such as a pod that is starting. */
  Pending: 'Pending',
  /** The operator is making changes. */
  InProgress: 'InProgress',
  /** spec.paused is true, so the operator changes nothing. */
  Paused: 'Paused',
  /** The fleet is scaled to zero, by spec.replicas, suspend or sleep. Its pods are stopped, and its volumes and keys are kept. */
  ScaledToZero: 'ScaledToZero',
  /** spec.suspend is true. A fleet has no pods, and a Model is not trained. */
  Suspended: 'Suspended',
  /** spec.suspend is not followed, since that could cost a bond, a paid job or the quorum of other owners. */
  SuspendRefused: 'SuspendRefused',
  /** A fleet with spec.sleep has given up its pods, until a Model needs them. */
  Asleep: 'Asleep',
  /** The validator gets its pod when one of those that have a Model on their volumes has woken. */
  WaitingForModel: 'WaitingForModel',
  /** The validator cannot start, or hand its chunks over, until a suspended fleet is resumed. */
  FleetSuspended: 'FleetSuspended',
  /** The validator is deleted, but none of those that stay has its chunks yet. If all are deleted, the fleet adds one to take them. */
  LastCopy: 'LastCopy',
  /** The object is being deleted. A validator's chunks are copied to others first. */
  Deleting: 'Deleting',
  /** The validator is cordoned or being deleted, and its chunks are being copied to others. */
  Draining: 'Draining',
  /** Other validators hold copies of all its chunks. */
  Drained: 'Drained',
  /** The spec has an error that the schema cannot detect. The message says where. */
  SpecInvalid: 'SpecInvalid',
  /** An object with the required name exists, but belongs to something else. */
  NameTaken: 'NameTaken',
  /** The API server does not allow the operator to do something: RBAC, a quota or an admission policy. */
  Forbidden: 'Forbidden',

  /** The image cannot be pulled. */
  ImagePullFailed: 'ImagePullFailed',
  /** The scheduler has found no node for the pod. */
  Unschedulable: 'Unschedulable',
  /** A scheduling gate holds the pod back, for example until a queue has quota for it. The message names the gate. */
  SchedulingGated: 'SchedulingGated',
  /** No node has a free GPU of the requested kind. */
  NoGpuFree: 'NoGpuFree',
  /** A GPU was asked for, but the validator or the code computes on the CPU. */
  GpuNotUsed: 'GpuNotUsed',
  /** The GPU has stopped working, and transformers go on with the CPU until the pod is restarted. */
  GpuLost: 'GpuLost',
  /** The container keeps crashing. The message has its last error. */
  CrashLooping: 'CrashLooping',
  /** The container was killed for using more memory than its limit. */
  OutOfMemory: 'OutOfMemory',
  /** Several pods in a row have failed, for example because the kubelet rejects them. The next one is created after a backoff. */
  PodFailed: 'PodFailed',
  /** The pod runs but does not answer its readiness probe. */
  PodNotReady: 'PodNotReady',
  /** The pod's node does not respond. The pod is replaced only once it is certain that it has stopped. */
  NodeLost: 'NodeLost',
  /** The PersistentVolumeClaim is not bound yet. */
  VolumePending: 'VolumePending',
  /** The volume cannot get the size of the spec: its storage class does not allow it, or it would have to shrink. */
  VolumeNotResized: 'VolumeNotResized',
  /** The volume is full, so nothing more is written. */
  VolumeFull: 'VolumeFull',
  /** A checkpoint cannot be written, although the volume is not full. Training continues, but a restart would lose more of it. */
  CheckpointFailed: 'CheckpointFailed',
  /** No checkpoint of a model can be read. The validator continues from the models of others. */
  CheckpointUnusable: 'CheckpointUnusable',

  /**
   * A Secret with a key is missing: one that the spec names, or one that was in use. The operator never replaces a key that
   * was in use.
   */
  KeyMissing: 'KeyMissing',
  /** A Secret does not contain a valid key, or contains another key than before. */
  KeyMalformed: 'KeyMalformed',
  /** Another ValidatorNode uses this key. */
  KeyInUse: 'KeyInUse',
  /** The stake key has signed two versions of a model for one height. */
  DoubleVote: 'DoubleVote',
  /** The validator has signed a claim of training, and repeating the update gives another result. */
  FalseClaim: 'FalseClaim',
  /** The validator has signed an answer that the certified version does not give. */
  ForgedAnswer: 'ForgedAnswer',
  /** The validator has signed two different offers or votes for one turn of a common round. */
  DoubleNote: 'DoubleNote',
  /** The validator has signed a sum of a common round that does not follow from its terms. */
  FalseSum: 'FalseSum',
  /** Doppelganger detected: another signer votes with this stake key, perhaps in another cluster. The validator has stopped voting. */
  KeyUsedElsewhere: 'KeyUsedElsewhere',
  /** The stake key has a deposit, and its signer may not know all of its votes. It votes again after `murmur key confirm`. */
  HistoryGap: 'HistoryGap',
  /** The stake key was revoked with `murmur key revoke`. */
  KeyRevoked: 'KeyRevoked',

  /** The data file cannot be read: the file, PersistentVolumeClaim or ConfigMap is missing, or the URL does not respond. */
  DataUnreachable: 'DataUnreachable',
  /** The SHA-256 of the data file is not data.sha256. */
  DataDigestMismatch: 'DataDigestMismatch',
  /** The data were changed, and not all validators of the model have read the same. */
  DataChanged: 'DataChanged',
  /** A column of the validator's own data seems to have another unit or range, or to be swapped. Training goes on. */
  OwnDataMismatch: 'OwnDataMismatch',
  /** The validator's own data were changed and cannot be used. Training goes on with the rows that were read before. */
  OwnDataOutdated: 'OwnDataOutdated',
  /** The data file is not a valid table: rows of different lengths, cells that are not numbers, or no such label column. */
  DataMalformed: 'DataMalformed',
  /** The data file is incomplete. */
  DataTruncated: 'DataTruncated',
  /** Records, labels, images or data.shape do not match each other. */
  DataShapeMismatch: 'DataShapeMismatch',
  /** The format of the data file is unknown, or is not data.format. */
  DataFormatUnknown: 'DataFormatUnknown',
  /** The data file or its uncompressed content is larger than the limit. */
  DataTooLarge: 'DataTooLarge',
  /** A label is not an integer from 0 to classes - 1. */
  LabelOutOfRange: 'LabelOutOfRange',
  /** The architecture cannot be built, or does not fit the data. */
  ArchitectureInvalid: 'ArchitectureInvalid',
  /** The loss or the weights are no longer finite. Usually the learning rate is too high, or the data are not scaled. */
  TrainingDiverged: 'TrainingDiverged',
  /** Training has ended with an unexpected error. The reason stays until it has run for longer than before the crash. */
  TrainerCrashed: 'TrainerCrashed',

  /** The files of a pretrained model are being downloaded, or copied from other validators. */
  Downloading: 'Downloading',
  /** The hub does not respond, or answers with an error. */
  HubUnreachable: 'HubUnreachable',
  /** The repository is gated or private, and the token is missing or gives no access to it. */
  HubAccessDenied: 'HubAccessDenied',
  /** The repository, revision or folder of a pretrained model does not exist. */
  PretrainedNotFound: 'PretrainedNotFound',
  /** The pretrained model is of an unknown family, has no safetensors file, or does not fit the task or the spec. */
  PretrainedUnsupported: 'PretrainedUnsupported',
  /** A file of the pretrained model is damaged, or its tensors do not match config.json. */
  PretrainedMalformed: 'PretrainedMalformed',
  /** A file of the pretrained model does not have the hash that was pinned. */
  PretrainedDigestMismatch: 'PretrainedDigestMismatch',
  /** The files of the pretrained model are stored, but a validator cannot load them. The message has the error. */
  PretrainedLoadFailed: 'PretrainedLoadFailed',
  /** The pretrained model does not fit into the validator's memory. The message has the limit that it needs. */
  InsufficientMemory: 'InsufficientMemory',
  /** No running validator has loaded a stage of the pipeline, so the model cannot answer or train. The message names the stage. */
  StageUnavailable: 'StageUnavailable',
  /** The vLLM of a validator has ended, does not answer, or holds another base. The message has the cause. */
  EngineUnavailable: 'EngineUnavailable',

  /** The Secret that serving.apiKeySecretRef names, or the key in it, is missing. Validators refuse all requests for predictions. */
  ApiKeyMissing: 'ApiKeyMissing',
  /** The API key is too short, or cannot be sent in a header. Validators refuse all requests for predictions. */
  ApiKeyInvalid: 'ApiKeyInvalid',
  /** The operator cannot read the Secret with the API key. Validators keep the last key. */
  ApiKeyUnreadable: 'ApiKeyUnreadable',
  /** No validator has the version in serving.version or learning.resumeFrom as a certified version of the model, or none sends the version that training goes on from. */
  VersionNotFound: 'VersionNotFound',
  /** Validators of an earlier release do not understand a field of the spec. */
  ValidatorsOutdated: 'ValidatorsOutdated',

  /** The operator receives no reports from the validator, or from any validator of the model. */
  NoReports: 'NoReports',
  /** The validator is connected to no other validator. */
  NoPeers: 'NoPeers',
  /** The validator trains, but no other validator accepts its model. */
  LearnsAlone: 'LearnsAlone',
  /** A validator or owner keeps leaving the weights of another one out of its model. */
  WeightsRefused: 'WeightsRefused',
  /** Validators or owners reject each other's versions, so that none is certified. */
  VersionsRejected: 'VersionsRejected',
  /** Training has stopped for no known reason. */
  Stuck: 'Stuck',
  /** The model has not reached its target yet. */
  BelowTarget: 'BelowTarget',
  /** learning.target is reached. */
  TargetReached: 'TargetReached',
  /** The loss on the validation rows has not fallen for as many updates as the patience of learning.earlyStopping, or its default. */
  Plateau: 'Plateau',
  /** The rows are held out as data.split says, and were never trained on. */
  NeverTrainedOn: 'NeverTrainedOn',
  /** Fewer rows are held out than data.split says, or the earlier seed is used, since other rows were trained on. */
  SplitKept: 'SplitKept',
  /** The rows had to be split anew, so held-out rows may have been trained on. */
  SplitChanged: 'SplitChanged',
  /** Training rows repeat held-out rows, or are pieces of the same text. */
  RepeatedRows: 'RepeatedRows',
  /** Rows of the same patients, machines or the like are among both the training rows and the held-out rows. */
  RepeatedGroups: 'RepeatedGroups',
  /** The columns have changed, so rows that were trained on cannot be recognized. */
  ColumnsChanged: 'ColumnsChanged',
  /** The given test or validation files have other rows now, which may have been trained on. */
  TestFileChanged: 'TestFileChanged',
  /** It is not known which rows the model of architecture.from was trained on. */
  StartModel: 'StartModel',
  /** New held-out rows may have been trained on as own rows of validators, or as rows of users. */
  OtherRows: 'OtherRows',
  /** A validator has no record of the rows that the weights were trained on. */
  NoRecord: 'NoRecord',
  /** Release 0.3.0 or earlier has trained the model, and kept no record of the rows. */
  EarlierRelease: 'EarlierRelease',
  /** The best version since the last change has lost too much of the served version's lead over the trivial baseline. */
  HeldBack: 'HeldBack',
  /** The best version since the last change waits for murmur promote. */
  PromotionRequired: 'PromotionRequired',
  /** No validator can write to backup.url. */
  BackupFailed: 'BackupFailed',
  /** backup.url has the backup of another Model, from which this one was not restored. */
  BackupExists: 'BackupExists',
  /** A Network was deleted, or names another deployment, but still has debts in the one that it uses. */
  DebtsUnpaid: 'DebtsUnpaid',
  /** After repeated rollbacks, validators train without workers for a while. */
  WorkersPaused: 'WorkersPaused',
  /** Validators cannot give tasks to workers, and train without them. */
  CannotHost: 'CannotHost',
  /** Strangers cannot enlist: the terms, an address, the chain or the deposits of the validators are missing. */
  CannotHire: 'CannotHire',
  /** The gas account has too few tokens for the pay of enlisted workers. */
  CannotPay: 'CannotPay',
  /** The offer to enlisted workers is not in a finalized block yet. */
  OfferPending: 'OfferPending',
  /** Training has stopped at a plateau. See learning.earlyStopping. */
  EarlyStopped: 'EarlyStopped',
  /** Training has ended after learning.epochs, and its result is certified. */
  EpochsCompleted: 'EpochsCompleted',
  /** The code has trained all its rounds, and their result is certified. */
  RoundsCompleted: 'RoundsCompleted',
  /** A run with learning.secureSum has ended, since three results in a row did harm at a majority of the owners. */
  StoppedForHarm: 'StoppedForHarm',
  /** Common rounds have ended before the first one, since members had nothing to train. */
  NothingTrained: 'NothingTrained',
  /** The Model of an agreement names no code.runtime yet, a validator has no runtime with that name, or that runtime does not allow the Model's upload, image or command. */
  RuntimeRefused: 'RuntimeRefused',
  /** A training pod is not running, or its code has not joined yet. */
  WaitingForCode: 'WaitingForCode',
  /** The code has raised an error, has ended too early, has taken too long, or has returned weights that cannot be used. */
  CodeFailed: 'CodeFailed',
  /** A fresh copy of the code's model does not give the figures of the run with the pulled file. */
  NotReproduced: 'NotReproduced',
  /** No pod can run the function predict of the code with the version that is to answer. */
  ServingFailed: 'ServingFailed',
  /** Training has stopped for good, since all steps of learning.privacy are spent. */
  PrivacyBudgetSpent: 'PrivacyBudgetSpent',
  /** The Model gets no steps, since its rows would spend more than is allowed, together with those of other Models. */
  PrivacyBudgetExceeded: 'PrivacyBudgetExceeded',
  /** A job is not trained, since more work would not be paid now. */
  JobPaused: 'JobPaused',
  /** The network has fewer validators than versions.minimumVoters, or none, or a selector matches too few. Audits need two. */
  TooFewValidators: 'TooFewValidators',
  /** The validators that are reporting have too little stake, or stake times factor, to certify a version. */
  QuorumLost: 'QuorumLost',
  /** No version has been certified yet. */
  NoVersion: 'NoVersion',
  /** A version was certified, but some or all of its chunks are on no validator or server of the network any more. */
  VersionLost: 'VersionLost',
  /** There are fewer complete copies than the spec asks for. */
  UnderReplicated: 'UnderReplicated',
  /** Copies were lost, and other validators are making new ones. */
  Repairing: 'Repairing',
  /** The volumes of the validators are too small for the required copies. */
  CapacityExceeded: 'CapacityExceeded',
  /** An update caused a regression and was paused. The message describes it. */
  UpgradePaused: 'UpgradePaused',
  /** An update caused a regression, so all validators run the previous revision. The spec still asks for the update. */
  UpgradeRolledBack: 'UpgradeRolledBack',
  /** Some validators are not ready. */
  ValidatorsNotReady: 'ValidatorsNotReady',

  /** Updates cannot be audited, since each validator trains on rows that no other has. */
  PrivateRows: 'PrivateRows',
  /** Updates cannot be audited, since validators also train on rows of users. */
  UserRows: 'UserRows',
  /** A validator trains on a GPU or with a native runtime, whose results others cannot repeat bit by bit. */
  NativeRuntime: 'NativeRuntime',
  /** The model has a part that cannot be computed with exact arithmetic. */
  InexactModel: 'InexactModel',

  /** The ValidatorNode of a seat does not exist, is stopped, or is in another network. */
  SeatMissing: 'SeatMissing',
  /** Our seats have other keys than the agreement names. */
  SeatChanged: 'SeatChanged',
  /** A seat has a Service, but the address at which other owners reach it is not known. */
  AddressMissing: 'AddressMissing',
  /** No agreement has been proposed or approved yet. */
  NoAgreement: 'NoAgreement',
  /** An agreement lacks the signatures of some owners. */
  WaitingForSignatures: 'WaitingForSignatures',
  /** The operator does not sign an approved agreement. The message says why. */
  AgreementRefused: 'AgreementRefused',
  /** Several agreements compete to succeed the one in force. */
  AgreementsConflict: 'AgreementsConflict',
  /** The agreement in force does not list us, or does not have this model. */
  NotInAgreement: 'NotInAgreement',
  /** The network does not join a complete agreement or use a deployment yet, since one of its Models would lose its versions. */
  ModelInTheWay: 'ModelInTheWay',
  /** Our seats do not hear from an owner. */
  OwnerUnreachable: 'OwnerUnreachable',

  /** The RPC endpoint does not answer, limits the rate, or gives answers that cannot be right. */
  ChainUnreachable: 'ChainUnreachable',
  /** The last finalized block of the endpoint is old. */
  ChainBehind: 'ChainBehind',
  /** spec.chain does not fit the endpoint, the agreement or the name of the network. */
  WrongDeployment: 'WrongDeployment',
  /** A Secret that spec.chain names is missing, or has no usable address or key. */
  SecretInvalid: 'SecretInvalid',
  /** The gas account has too little ether. */
  GasLow: 'GasLow',
  /** Too few founders have deposited for statements to count. */
  WaitingForDeposits: 'WaitingForDeposits',
  /** A statement has not reached the chain within two periods. */
  StatementsOverdue: 'StatementsOverdue',
  /** The chain or its endpoint lacks something that a market needs. */
  ChainUnsupported: 'ChainUnsupported',
  /** Our keys keep results, but the operator cannot read the chain or send transactions. */
  CannotAnswer: 'CannotAnswer',
  /** The contract counts a challenge that the operator has not found yet. */
  ChallengeNotFound: 'ChallengeNotFound',
  /** A challenge has no answer after half of its time. */
  ChallengeUnanswered: 'ChallengeUnanswered',
  /** One of our keys has lost a bond. */
  BondLost: 'BondLost',
} as const;
export type Reason = (typeof REASONS)[keyof typeof REASONS];

/** Reasons why a pretrained model cannot be stored or loaded. */
export const PRETRAINED_REASONS = [
  REASONS.HubUnreachable,
  REASONS.HubAccessDenied,
  REASONS.PretrainedNotFound,
  REASONS.PretrainedUnsupported,
  REASONS.PretrainedMalformed,
  REASONS.PretrainedDigestMismatch,
  REASONS.PretrainedLoadFailed,
  REASONS.InsufficientMemory,
  REASONS.StageUnavailable,
  REASONS.EngineUnavailable,
] as const;
export type PretrainedReason = (typeof PRETRAINED_REASONS)[number];

/** Reasons why a model cannot be trained: its data, architecture or optimizer have to be corrected. */
export const UNTRAINABLE: readonly Reason[] = [
  REASONS.DataUnreachable,
  REASONS.DataDigestMismatch,
  REASONS.DataChanged,
  REASONS.DataMalformed,
  REASONS.DataTruncated,
  REASONS.DataShapeMismatch,
  REASONS.DataFormatUnknown,
  REASONS.DataTooLarge,
  REASONS.LabelOutOfRange,
  REASONS.ArchitectureInvalid,
  REASONS.TrainingDiverged,
  REASONS.TrainerCrashed,
  REASONS.RuntimeRefused,
  REASONS.CodeFailed,
  ...PRETRAINED_REASONS,
];

/** An object with conditions in its status. */
export interface Conditioned {
  readonly status?: { readonly conditions?: readonly Condition[] | undefined } | undefined;
}

/** The condition of this type, if the object has it. */
export const findCondition = (of: Conditioned, type: string): Condition | undefined =>
  of.status?.conditions?.find((condition) => condition.type === type);

/** Whether the object has the condition, with status "True". */
export const isTrue = (of: Conditioned, type: string): boolean => findCondition(of, type)?.status === 'True';

/** A condition without the time of its last transition. */
export type Verdict = Omit<Condition, 'lastTransitionTime'>;

/**
 * The list of conditions with this one added or updated. lastTransitionTime changes only if the status does. Ready stays the
 * first; the others keep their order.
 * @param now RFC 3339 time
 */
export function withCondition(list: readonly Condition[], verdict: Verdict, now: string): readonly Condition[] {
  const before = list.find((condition) => condition.type === verdict.type);
  const lastTransitionTime = before?.status === verdict.status ? before.lastTransitionTime : now;
  const next: Condition = { ...verdict, lastTransitionTime };
  if (before !== undefined) return list.map((condition) => (condition === before ? next : condition));
  return verdict.type === COMMON_CONDITIONS.Ready ? [next, ...list] : [...list, next];
}

/** Text of the READY column: `yes`, or `no: VolumeFull`. */
export function readyText(ready: Pick<Condition, 'status' | 'reason'> | undefined): string {
  if (ready === undefined) return 'unknown';
  if (ready.status === 'True') return 'yes';
  return `${ready.status === 'False' ? 'no' : 'unknown'}: ${ready.reason}`;
}

/** The `observedGeneration` that the API server gives a new object. Helm and Flux would take one without a status for healthy. */
export const UNOBSERVED = -1;

/** The status that the operator has written; undefined while an object has none, or only the default one. */
export const writtenStatus = <Status extends { readonly observedGeneration?: number | undefined }>(object: {
  readonly status?: Status | undefined;
}): Status | undefined => (object.status?.observedGeneration === UNOBSERVED ? undefined : object.status);

/** Fields in the status of every kind. */
export const statusBase = {
  observedGeneration: z
    .int()
    .min(UNOBSERVED)
    .optional()
    .describe('Generation of the object that this status is about. It is -1 until the operator has seen the object.'),
  conditions: conditions.optional(),
};
/** `status.ready`, for the READY column. */
export const ready = z.string().max(128).optional().describe('"yes", or "no: " and the reason of condition Ready.');

/** The offences that validators check, and that the operator believes once enough of them have. */
export const ACCUSATION_REASONS = [
  REASONS.FalseClaim,
  REASONS.ForgedAnswer,
  REASONS.DoubleNote,
  REASONS.FalseSum,
] as const;
