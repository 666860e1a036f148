import { AUTHORITY_RECORD, RECORD_FIELDS } from '../../api/index.ts';
import { errorMessage, type Log } from '../../lib/base/index.ts';
import { AlreadyExists, type Client, ConfigMap, type Kind, type ObjectKey, Secret } from '../../lib/kube/index.ts';
import {
  AUTHORITY_FILES,
  AUTHORITY_SECRET,
  type AuthorityNames,
  type AuthoritySecret,
  generateIdentity,
  parseIdentity,
  planAuthority,
} from '../../network/membership/index.ts';
import { managed } from '../labels.ts';

/** The operator's own keys. They never appear in a log or a status. */
export interface Authority {
  /** Peer id of the key that signs charters. */
  readonly peerId: string;
  /** Peer id of the operator on every overlay. */
  readonly overlayPeerId: string;
  /** Private keys in libp2p's protobuf form. */
  readonly authorityKey: Uint8Array;
  readonly overlayKey: Uint8Array;
}

/** Time limit for reading the keys. It is short, since no charter can be signed without them. */
const READ_MS = 5_000;

export interface AuthorityKeeperOptions {
  /** A client whose writes are fenced, since only the leader may create the keys. */
  readonly client: Client;
  readonly namespace: string;
  readonly log: Log;
  /** Called when the keys become available, change or disappear. */
  readonly onChange: (authority: Authority | undefined) => void;
  /** Called when the keys cannot be used, with the reason. */
  readonly onProblem: (reason: string, message: string) => void;
}

/**
 * Reads the authority key, and creates it once. The key is read again from time to time, so that a restored Secret is noticed.
 */
export class AuthorityKeeper {
  readonly #options: AuthorityKeeperOptions;
  #current: Authority | undefined;
  #problem: string | undefined;

  constructor(options: AuthorityKeeperOptions) {
    this.#options = options;
  }

  get current(): Authority | undefined {
    return this.#current;
  }

  /** Why there is no usable key; for /readyz. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /**
   * Reads the Secret and the record, and creates them if there never were any and `mayMake` is true.
   * @throws KubeError when a request to the API server fails
   */
  async sync(mayMake: boolean): Promise<Authority | undefined> {
    const { client, namespace } = this.#options;
    for (let round = 0; round < 4; round++) {
      const [secret, record] = await Promise.all([
        client.find(Secret, this.#key(AUTHORITY_SECRET), { deadlineMs: READ_MS }),
        client.find(ConfigMap, this.#key(AUTHORITY_RECORD), { deadlineMs: READ_MS }),
      ]);
      const read = readSecret(secret);
      const plan = planAuthority(namespace, read.secret, readRecord(record));
      switch (plan.do) {
        case 'use':
          this.#set(read.authority);
          return this.#current;
        case 'stop':
          this.#set(undefined);
          this.#reportProblem(plan.reason, plan.message);
          return undefined;
        case 'make':
          if (!mayMake) return undefined;
          await this.#make();
          break;
        case 'record':
          if (!mayMake) return undefined;
          await this.#record(plan.names);
          break;
      }
    }
    return this.#current;
  }

  #key(name: string): ObjectKey {
    return { namespace: this.#options.namespace, name };
  }

  #set(authority: Authority | undefined): void {
    if (authority !== undefined) this.#problem = undefined;
    if (authority?.peerId === this.#current?.peerId && authority?.overlayPeerId === this.#current?.overlayPeerId)
      return;
    this.#current = authority;
    this.#options.onChange(authority);
  }

  #reportProblem(reason: string, message: string): void {
    if (this.#problem === message) return;
    this.#problem = message;
    this.#options.log.error({ reason }, message);
    this.#options.onProblem(reason, message);
  }

  async #make(): Promise<void> {
    const [authority, overlay] = await Promise.all([generateIdentity(), generateIdentity()]);
    const data = {
      [AUTHORITY_FILES.authority]: Buffer.from(authority.key).toString('base64'),
      [AUTHORITY_FILES.overlay]: Buffer.from(overlay.key).toString('base64'),
    };
    const metadata = { ...this.#key(AUTHORITY_SECRET), labels: { ...managed } };
    await this.#create(Secret, { apiVersion: 'v1', kind: 'Secret', metadata, type: 'Opaque', data });
    this.#options.log.info(
      { authority: authority.peerId },
      'created the authority key; back it up with `murmur key export`',
    );
  }

  async #record(names: AuthorityNames): Promise<void> {
    const data = { [RECORD_FIELDS.authority]: names.authority, [RECORD_FIELDS.overlay]: names.overlay };
    const metadata = { ...this.#key(AUTHORITY_RECORD), labels: { ...managed } };
    await this.#create(ConfigMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
  }

  async #create<T extends Secret | ConfigMap>(kind: Kind<T>, object: T): Promise<void> {
    try {
      await this.#options.client.create(kind, object);
    } catch (error) {
      // Another process created it first. The next round reads it.
      if (!(error instanceof AlreadyExists)) throw error;
    }
  }
}

function readSecret(secret: Secret | undefined): { secret: AuthoritySecret; authority?: Authority } {
  if (secret === undefined) return { secret: { is: 'absent' } };
  const bytes = (file: string): Uint8Array => Buffer.from(secret.data?.[file] ?? '', 'base64');
  try {
    const authority = parseIdentity(bytes(AUTHORITY_FILES.authority));
    const overlay = parseIdentity(bytes(AUTHORITY_FILES.overlay));
    return {
      secret: { is: 'keys', names: { authority: authority.peerId, overlay: overlay.peerId } },
      authority: {
        peerId: authority.peerId,
        overlayPeerId: overlay.peerId,
        authorityKey: bytes(AUTHORITY_FILES.authority),
        overlayKey: bytes(AUTHORITY_FILES.overlay),
      },
    };
  } catch (error) {
    return { secret: { is: 'malformed', why: errorMessage(error) } };
  }
}

function readRecord(record: ConfigMap | undefined): AuthorityNames | undefined {
  const authority = record?.data?.[RECORD_FIELDS.authority];
  const overlay = record?.data?.[RECORD_FIELDS.overlay];
  return authority === undefined ? undefined : { authority, overlay: overlay ?? '' };
}
