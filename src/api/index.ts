// The custom resources as zod schemas, from which TypeScript types, defaults, validation and crds/*.yaml are made.
// A schema and its type have the same name: `ValidatorNode.parse(json)` returns a `ValidatorNode` with its defaults.
// What a spec or a status means belongs here too, if several programs must agree on it: defaults, digests, names and conditions.
// Code that reads or writes a cluster does not. Of our modules it imports only lib/base, and everything outside of lib may import it.
// generate.ts writes crds/ and is not exported.
export * from './chain.ts';
export * from './conditions.ts';
export { customResourceDefinition } from './crd.ts';
export { HOST_PORT, HTTPS_PORT } from './exposure.ts';
export * from './grants.ts';
export { KINDS, type Kind, type KindName } from './kinds.ts';
export { type ListenAddress, listenHost, parseListenAddress } from './listen-address.ts';
export { FILE_PATH } from './metadata.ts';
export {
  type Architecture,
  type ArchitectureSource,
  isTabular,
  LAYERS,
  Layers,
  MAX_ENCODED_FEATURES,
  PRESETS,
} from './model/architecture.ts';
export { Unaudited, unauditedBySpec, WorkStatus, whyUnaudited } from './model/audit.ts';
export { AwaitedVoter, awaitedVotersText, MAX_AWAITED_VOTERS } from './model/awaited-voters.ts';
export { BackupReport, backupFolderOf, MAX_BACKUP_MESSAGE, SavedVersion } from './model/backup.ts';
export { isCalibrated } from './model/calibration.ts';
export type { ClassWeights } from './model/class-weights.ts';
export * from './model/classes.ts';
export {
  DEFAULT_CODE_TIMEOUT_SECONDS,
  MAX_LEFT_OUT,
  type ModelCode,
  nodeConfigOf,
  type Predictor,
} from './model/code.ts';
export { type CodeBest, isChosenByLoss, isNameOfScore, rankedMetricOf, rankOf } from './model/code-best.ts';
export { CodeAdapter, CodeMethod, ServerOptimizer } from './model/code-method.ts';
export { MAX_EARLIER_RUNS, roundOfVersion } from './model/code-rounds.ts';
export {
  isServed,
  JoinedCode,
  MAX_PREDICTORS,
  PROGRAM_FIELDS,
  predictorId,
  predictorIdOf,
} from './model/code-serving.ts';
export * from './model/code-sites.ts';
export { codeMemoryBytes, codeVolumeBytes, MAX_CODE_WEIGHTS, type StoringSpec } from './model/code-size.ts';
export { type CodeTensors, codeTensorsOf, tensorsDifference, weightsIn } from './model/code-tensors.ts';
export {
  CommonRoundsStatus,
  hasClassScores,
  hasCommonRounds,
  isAsynchronous,
  isGossipCode,
  MAX_LATE_ROUNDS,
  MAX_LISTED_MEMBERS,
  MAX_LOSS,
  MAX_ROUND_VOTERS,
  maxShareOf,
  type ShownRounds,
} from './model/common-rounds.ts';
export {
  awaitedMembersText,
  bestRoundLines,
  commonFigureName,
  commonRoundsText,
  endedByText,
  leftOutLines,
  memberRows,
  STOPPED_FOR_HARM,
  summedLines,
  summedWarnings,
} from './model/common-rounds-text.ts';
export {
  type DataSource,
  dataOf,
  hasOwnProbe,
  isTrained,
  type ModelData,
  type OwnFile,
  OwnReading,
  ownFileOf,
} from './model/data.ts';
export { completeSpec, encoded, specOf, without } from './model/defaults/complete-spec.ts';
export type { Place } from './model/defaults/defaults.ts';
export { DEFAULT_OPTIMIZER, EXPLICIT_PATHS } from './model/defaults/encoding.ts';
export { CODE_DEFAULTS, everyAgeOf, settingsOf } from './model/defaults/settings.ts';
export { shownDefaults, withSettings } from './model/defaults/shown.ts';
export { isImplied } from './model/defaults/spelling.ts';
export { withForm, writtenFormOf } from './model/defaults/written-form.ts';
export * from './model/evaluation.ts';
export { conflictsOf } from './model/features.ts';
export { fieldsWhere, RELEASES, type Release } from './model/fields.ts';
export {
  Comparison,
  canBeReversed,
  compareLeads,
  type Gate,
  isGoodEnough,
  Lead,
  leadOf,
  leadShareOf,
  reversalOf,
  type Score,
} from './model/gate.ts';
export * from './model/held-out.ts';
export {
  historyLengthOf,
  isVersionNumber,
  MAX_GIVEN_UP,
  MAX_HISTORY,
  MAX_LISTED_VERSIONS,
  type StoredVersionStatus,
  VERSION_ROLES,
  type VersionRole,
} from './model/history.ts';
export {
  hasAdaptivePace,
  LEARNING_DEFAULTS,
  type Learning,
  sparesChecks,
  type Target,
} from './model/learning.ts';
export { type LoraSettings, loraSettingsOf } from './model/lora-settings.ts';
export { type MappedColumn, Mapping } from './model/mapping.ts';
export * from './model/metric-labels.ts';
export * from './model/metrics.ts';
export * from './model/model.ts';
export { stepSizeOf } from './model/optimizer.ts';
export { LayerRange, MAX_STAGES } from './model/pipeline.ts';
export {
  type AdapterPin,
  ALL_LINEAR,
  BaseVersion,
  DEFAULT_HUB,
  LayerSizes,
  type Lora,
  MAX_LORA_RANK,
  MAX_PRETRAINED_FILES,
  type PinnedFile,
  type Pretrained,
  PretrainedPin,
  type PretrainedStatus,
  pinOf,
  SizeEstimate,
} from './model/pretrained.ts';
export {
  BATCH_NORMALIZATION_REFUSED,
  BUDGET_FIELDS,
  isOverconfident,
  type Privacy,
  privacy as privacySchema,
} from './model/privacy.ts';
export { stalePromotionOf } from './model/promotion.ts';
export { gravestRefusals, MAX_REFUSALS, PeerRefusal, REFUSALS_FIX, refusalsText } from './model/refusals.ts';
export { weighsByRows } from './model/row-weights.ts';
export type { DataSchema } from './model/schema.ts';
export {
  hasSecureSum,
  leastOwnersOf,
  MAX_HARMFUL_ROUNDS,
  MIN_SUMMED_OWNERS,
  SUMMED_METRICS,
  type SummedMetric,
  secureSumProblem,
  skippingProblem,
  skipsAbsentOwners,
  type TestedTogether,
} from './model/secure-sum.ts';
export * from './model/selectors.ts';
export { type ServingPolicy, servingPolicyOf } from './model/serving.ts';
export * from './model/spec-fields.ts';
export { type SplitWay, splitWayOf } from './model/split-way.ts';
export { formatMeasurement, mainMetricOf, parseMetrics, trainingMetricsOf } from './model/status-metrics.ts';
export {
  type Headline,
  headlineOf,
  isTrainingServed,
  type ListedVersion,
  type VersionFigures,
  type VersionsOfModel,
  versionsOfModel,
} from './model/status-versions.ts';
export { isClearlyShort, judgeTarget, meets, SHORT_FOR_MS, type TargetState } from './model/target.ts';
export { countsEpochsAnew, EpochsStart, TrainedRows } from './model/trained-rows.ts';
export { trainerSpecOf, trainsAlike } from './model/trainer-spec.ts';
export type { ModelUsers } from './model/users.ts';
export { hasValidationRows, isBestChosen, isJudgedLocally, isPlateau } from './model/validation.ts';
export * from './model/version-names.ts';
export { resumeAdvice, wakeCommand } from './model/wake.ts';
export { maxShareWarnings, specWarnings } from './model/warnings.ts';
export {
  MAX_ROLLBACKS,
  MAX_WORKERS,
  type ModelWorkers,
  rollbackText,
  type WorkerStatus,
  type WorkersStatus,
} from './model/workers.ts';
export * from './model-shard.ts';
export * from './names.ts';
export * from './network.ts';
export {
  CHARTER_FILE,
  CODE_FILES,
  CODE_VARIABLES,
  CONFIRMATION_FILE,
  FILES,
  KEY_FILE,
  MOUNTS,
  PORTS,
  PROXY_FILES,
  PROXY_FOLDER,
  ROTATION_FILE,
  SET_FILE,
  SIGNER_VARIABLES,
  STAKE_KEY_VARIABLE,
  VLLM_FILES,
} from './pod-layout.ts';
export { fieldAt, withValue } from './rules.ts';
export { TRUNCATED_HEADER } from './serving-headers.ts';
export * from './stake-key-reservation.ts';
export { type Absence, absenceOf, type Heartbeat, hasHeartbeat, OPERATOR_AWAY } from './state/heartbeat.ts';
export {
  MODEL_PHASES,
  type ModelPhase,
  type ModelState,
  modelStateOf,
  unattendedStateOf,
  whyUnready,
} from './state/model-state.ts';
export { GRACE_PERIOD_MS, modelReasons, type Problem, problemsOf } from './state/problems.ts';
export { type Assessment, assess, isConverged, type NamespaceVerdict } from './state/verdict.ts';
export * from './traffic.ts';
export * from './user-entry.ts';
export * from './validator-fleet.ts';
export * from './validator-node.ts';
export * from './worker-entry.ts';
export * from './worker-pay.ts';
