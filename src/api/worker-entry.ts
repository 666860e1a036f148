/** A worker is invited by a ConfigMap, and revoked by deleting it. */

export const WORKER_ENTRY_LABELS = {
  'app.kubernetes.io/part-of': 'murmuration',
  'app.kubernetes.io/component': 'worker',
} as const;

/** Its data. It has no secrets. */
export type WorkerEntryData = {
  readonly name: string;
  readonly peerId: string;
  /** A later Model of the same name does not inherit its workers. */
  readonly modelUid: string;
  /** RFC 3339. */
  readonly notAfter: string;
  /** The peer ids that the invitation accepts as hosts, with spaces between them. */
  readonly hosts: string;
  /** Written by the operator: why a host has dropped the worker. */
  readonly dropped?: string;
  /** With the key of a deposit, this is no invitation: the operator gives notice to that enlisted worker, and then deletes it. */
  readonly revokes?: string;
};

export const WORKER_NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** Neither name has dots, so the API server keeps the names of a Model's workers distinct. */
export const workerEntryName = (model: string, worker: string): string => `${model}.worker.${worker}`;

export const workersServiceName = (model: string): string => `${model}-workers`;
