// The user's side of a network: finds validators, trains on the user's own rows, and sends validators compressed models or
// sealed rows. This file is the entry point of the library `murmuration/user`, which `murmur user` and other programs use.

// Types that the signatures below name, for programs that use the library from outside.
export type { ModelSpec, TaskName } from '../../api/index.ts';
export {
  type DataBytes,
  DataError,
  type DataFile,
  type DataProgress,
  type DataReason,
  type Labels,
  type PartitionSlot,
  type SourceColumn,
  type TableSchema,
} from '../../ml/data/index.ts';
export type {
  BackendName,
  BlendTerms,
  Evaluation,
  Learner,
  LearnerInit,
  LearnerLog,
  LentRows,
  MergeOutcome,
  ModelInit,
  ModelInput,
  NamedTensor,
  Sender,
  Snapshot,
  StartModel,
  TargetScaling,
} from '../../ml/learning/index.ts';
export {
  type BoxFor,
  type DataTaken,
  decodeRegressionRows,
  decodeRows,
  encodeRows,
  MAX_USER_PAYLOAD_BYTES,
  MAX_USER_REPLY_BYTES,
  MAX_USER_REQUEST_BYTES,
  type ModelTaken,
  type Opener,
  openerOf,
  rowsPerBox,
  SEAL_KEY_BYTES,
  type Sealed,
  seal,
  sealedShape,
  USER_PROTOCOL,
  UserError,
  type UserErrorReason,
  type UserOffer,
  type UserQuestion,
  userAnswer,
  userQuestion,
} from '../../ml/user-protocol/index.ts';
export type {
  Charter,
  CharterModel,
  Member,
  Placement,
  Role,
  SignedCharter,
  UnreadableModel,
} from '../../network/membership/index.ts';
export type {
  CertifiedReport,
  ChannelEvents,
  ChannelOptions,
  Channels,
  HandleOptions,
  HeldReport,
  Interaction,
  ModelReport,
  Overlay,
  ProblemReport,
  Report,
  ReputationReport,
  RequestHandler,
  RequestOptions,
  Spoken,
  Topic,
} from '../../network/overlay/index.ts';
export * from './choose.ts';
export { type Connected, connect, type WithInvitation, type WithKubeconfig } from './connect.ts';
export * from './invitation.ts';
export * from './peer.ts';
export * from './user.ts';
