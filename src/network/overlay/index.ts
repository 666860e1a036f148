// The peer-to-peer layer of validators and the operator: connections, gossip, requests, DHT. Everything that a peer
// sends is checked, every read has a limit and a deadline, and only members of the charter can use any protocol.
// There are two exceptions: buyers get their results from the joint node, and workers have a node of their own.
// It imports api, audit, base, chunks, codec, membership and protocol. Other modules import this file only.
export * from './dht/provider-keys.ts';
export type { AuditReport } from './gossip/audit-reports.ts';
export * from './gossip/convictions.ts';
export { finalResultsIn } from './gossip/final-results.ts';
export * from './gossip/inventory.ts';
export * from './gossip/messages.ts';
export * from './gossip/models-in-turn.ts';
export type { DisputeReport, RefusedPeer } from './gossip/refusal-reports.ts';
export * from './gossip/version-reports.ts';
export * from './joint/buyer-node.ts';
export { jointAddress } from './joint/seats.ts';
export { TrafficMeter, type WeightsIn } from './joint/traffic/meter.ts';
export * from './overlay.ts';
export * from './peers/raters.ts';
export * from './requests/request-error.ts';
export { type ProtocolHandler, type ProtocolServer, refusalOf, serve, serveChannels, serveStreamed } from './serve.ts';
export * from './types.ts';
export * from './workers/host-link.ts';
export * from './workers/listener.ts';
export * from './workers/payroll.ts';
export {
  type Assignment,
  type JoinRequest,
  MAX_WORK_BYTES,
  type ResultOutcome,
  type SetupParts,
  type SignedResult,
  setupDigest,
  verifyWork,
  type WorkerRefusal,
  workDigest,
} from './workers/protocol.ts';
export {
  type ForgeryReport,
  MAX_CONFIRMED,
  MAX_REPORTED_FORGERIES,
  MAX_REPORTED_WORKERS,
  peerIdSuffix,
  type VerdictsReport,
  type WorkersReport,
} from './workers/report.ts';
