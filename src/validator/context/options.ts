import type { Logger } from 'pino';
import type { OwnReading, ValidatorNodeSpec } from '../../api/index.ts';
import type { World } from '../world.ts';

/** Settings of one validator, from the arguments of `murmur validator`. Paths are files or folders in the pod. */
export interface ValidatorOptions {
  /** Name of the ValidatorNode. */
  readonly name: string;
  /** Default: validator. */
  readonly role?: ValidatorNodeSpec['role'];
  /** Overlay to join, as `namespace/network`. */
  readonly network: string;
  /** Peer id of the authority key; it carries the public key that every charter is checked against. */
  readonly authority: string;
  /** File with the libp2p identity key. */
  readonly identity: string;
  /** File where the newest charter is mounted; may not exist yet. */
  readonly charter: string;
  /** Folder on the persistent volume: charter, chunks, checkpoints, certificates, reputation. */
  readonly stateDir: string;
  /** Unix socket of the signer. */
  readonly signer: string;
  /** Multiaddr to listen on. */
  readonly listen: string;
  /** Port for direct channels between members. Default: the one after that of `listen`. */
  readonly directPort?: number;
  /** `host:port` of health, metrics, status and serving. */
  readonly http: string;
  /** `host:port` of the server for blocks of models, reachable from within the pod only. */
  readonly blocks: string;
  /** Folder under which data volumes are mounted (`configmap/<name>`, `claim/<name>`, `own`). */
  readonly mounts: string;
  /** File with this validator's local data, for models with `partition: own`. */
  readonly ownData?: string;
  /** How that file is written, where it differs from what the Models say. */
  readonly ownReading?: OwnReading | undefined;
  /** Folder that is shared with a vLLM sidecar. */
  readonly vllm?: string;
  /** Environment: `MURMURATION_BACKEND` chooses the tensor backend, `HTTP_PROXY` and related variables set the proxy for data files. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Release that this process runs, such as `0.1.0`, for its metrics. */
  readonly release?: string;
  /** Folder of the bundled data sets; default: the package's own `data`. */
  readonly dataDir?: string;
  /** Folder for data that are too large for memory; default: the system's temporary folder. */
  readonly scratch?: string;
  readonly log: Logger;
  /** Time, randomness and disk, to replace the real ones in tests. */
  readonly world?: Partial<World>;
  /** Aborted to stop the validator. */
  readonly signal: AbortSignal;
}
