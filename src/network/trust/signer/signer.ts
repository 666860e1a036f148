import { mkdir, open } from 'node:fs/promises';
import { createConnection } from 'node:net';
import { dirname } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { FastifyBaseLogger } from 'fastify';
import { errorMessage } from '../../../lib/base/index.ts';
import { errorCode, realDisk, removeIfThere } from '../../../lib/disk/index.ts';
import type { Vote } from '../votes/vote.ts';
import { GapGuard, type GapGuardOptions } from './gap-guard.ts';
import { openVoteSigner } from './key-file.ts';
import { LastVotes } from './last-votes.ts';
import type { Cryptoki } from './pkcs11.ts';
import { ProtectionStore } from './protection.ts';
import { protectionFolder } from './protection-folder.ts';
import { type Signing, signerServer } from './signer-server.ts';
import { MalformedKeyError } from './stake-key.ts';
import type { SignerTerms } from './terms.ts';

export interface SignerOptions extends GapGuardOptions {
  /** File with the stake key, from a mounted Secret. */
  readonly keyFile: string;
  /** Path of the Unix socket. Its mode is 0660, so only its owner and group can connect. */
  readonly socket: string;
  /** Folder of the slashing protection. It must be on a persistent volume. */
  readonly protectionDir: string;
  /** File for the termination message, see {@link LastVotes}. */
  readonly lastVotesFile?: string;
  /** The only public key to sign with: the one that is reserved for this signer. Default: any. */
  readonly only?: string | undefined;
  /** Reads the charter. Without it, the signer votes under any name, consents to nothing, and knows of no deposit. */
  readonly terms?: (() => Promise<SignerTerms>) | undefined;
  /** Unix milliseconds. */
  readonly clock?: () => number;
  /** pino. */
  readonly log: FastifyBaseLogger;
  /** Aborting it closes the signer. */
  readonly signal?: AbortSignal;
  /** How often an unusable key file is read again. Default 2 s. */
  readonly retryMs?: number;
  /** How often the key file is read again, in case it has another key now. Default 10 s. */
  readonly recheckMs?: number;
  /** Loads the PKCS #11 binding. Default: the package `pkcs11js`. */
  readonly loadCryptoki?: () => Promise<Cryptoki>;
}

export interface Signer {
  /** Resolves to the public key when votes can be signed; rejects when the signer is closed before. */
  readonly ready: Promise<string>;
  /** Resolves when the signer has stopped. */
  readonly closed: Promise<void>;
  /** Finishes running requests, stops, and removes the socket. */
  close(): Promise<void>;
}

/** Another running signer uses the socket. */
export class SocketInUseError extends Error {
  override readonly name = 'SocketInUseError';
  readonly code = 'SocketInUse';

  constructor(socket: string) {
    super(`${socket} is used by another running signer; stop that one, or use another socket`);
  }
}

/** The key file has another key than the one that is reserved for this signer, and another signer may use that one. */
class OtherKeyError extends Error {
  override readonly name = 'OtherKeyError';
  readonly code = 'OtherKey';

  constructor(keyFile: string, found: string, reserved: string) {
    super(
      `${keyFile} has the key ${found}, but ${reserved} is reserved for this pod; the operator replaces the pod if the new key is free`,
    );
  }
}

/**
 * Runs a signer. It listens at once, and signs as soon as the key file has a valid key. While the file is missing or malformed, the log and /healthz
 * say so, and it is read again regularly. When the file gets another key, the signer changes to that key and its own history.
 * @throws SocketInUseError, or the file system's error when the socket cannot be created
 */
export async function startSigner(options: SignerOptions): Promise<Signer> {
  const { keyFile, socket, protectionDir, lastVotesFile, log, retryMs = 2_000, recheckMs = 10_000 } = options;
  const { terms, clock = Date.now } = options;
  const stopping = new AbortController();
  let signing: Signing | { readonly waiting: string } = { waiting: 'the signer has just started' };

  await removeDeadSocket(socket);
  await mkdir(dirname(socket), { recursive: true });
  const lastVotes = lastVotesFile === undefined ? undefined : new LastVotes(lastVotesFile);
  const onVote = async ({ model, age }: Vote): Promise<void> => lastVotes?.add(model, age);
  const server = signerServer({ signing: () => signing, log, terms, clock, onVote });
  const umask = process.umask(0o117); // the socket is created with mode 0660, so that others can never connect
  try {
    await server.listen({ path: socket });
  } finally {
    process.umask(umask);
  }
  log.info({ socket }, 'listening for votes to sign');

  const started = Promise.withResolvers<string>();
  started.promise.catch(() => undefined); // the caller need not wait for it
  /** Content of the key file that was last read. */
  let seen: Uint8Array | undefined;

  /** Uses the key in the file, if it is new. */
  const readKey = async (): Promise<void> => {
    const { bytes, stamp } = await readStamped(keyFile);
    if (seen !== undefined && Buffer.compare(bytes, seen) === 0) return;
    const source = { dir: protectionDir, stamp, hasChanged: seen !== undefined };
    const key = openVoteSigner(bytes, keyFile, source, options.loadCryptoki);
    const { publicKey } = key;
    if (options.only !== undefined && publicKey !== options.only)
      throw new OtherKeyError(keyFile, publicKey, options.only);
    const before = 'waiting' in signing ? undefined : signing;
    if (before?.key.publicKey === publicKey) {
      signing = { ...before, key };
      await before.key.close?.();
    } else {
      const dir = await protectionFolder(protectionDir, publicKey);
      const protection = await ProtectionStore.open(dir, publicKey, { now: clock });
      signing = {
        key,
        protection,
        gaps: await GapGuard.open(dir, publicKey, protection, { ...options, now: clock() }),
      };
      log.info({ publicKey, protectionDir: dir, before: before?.key.publicKey }, 'ready to sign');
      started.resolve(publicKey);
      await before?.protection.stop();
      await before?.key.close?.();
    }
    seen = bytes;
  };

  const follow = async (): Promise<void> => {
    let told: string | undefined;
    for (;;) {
      stopping.signal.throwIfAborted();
      try {
        await readKey();
        told = undefined;
      } catch (error) {
        const why = explain(error, keyFile);
        if ('waiting' in signing) signing = { waiting: why };
        const then = 'waiting' in signing ? 'not ready' : 'continuing with the key that was read before';
        if (told !== why) log.warn({ keyFile, retryMs }, `${then}: ${why}; trying again`);
        told = why;
      }
      await setTimeout('waiting' in signing ? retryMs : recheckMs, undefined, { signal: stopping.signal });
    }
  };
  const following = follow().catch((error: unknown) => started.reject(error));

  /** The next signer can then continue the record of votes. */
  const stopProtection = async (): Promise<void> => {
    await following;
    if ('waiting' in signing) return;
    await signing.key.close?.();
    await signing.protection.stop();
  };

  const stopped = Promise.withResolvers<void>();
  const close = (): Promise<void> => {
    if (!stopping.signal.aborted) {
      stopping.abort(new Error('the signer was closed'));
      server
        .close()
        .then(stopProtection)
        .catch((error: unknown) => log.warn({ err: error }, 'the record of votes was not closed properly'))
        .then(() => log.info('stopped'))
        .then(stopped.resolve, stopped.reject);
    }
    return stopped.promise;
  };
  options.signal?.addEventListener('abort', () => void close(), { once: true });
  if (options.signal?.aborted === true) await close();
  return { ready: started.promise, closed: stopped.promise, close };
}

/**
 * The content of a file, and its time of modification. The kubelet writes the files of a Secret for a new pod and when the Secret changes, but not
 * when a container restarts.
 */
async function readStamped(path: string): Promise<{ readonly bytes: Uint8Array; readonly stamp: string }> {
  const file = await open(path, 'r');
  try {
    return { bytes: await file.readFile(), stamp: String((await file.stat({ bigint: true })).mtimeNs) };
  } finally {
    await file.close();
  }
}

function explain(error: unknown, keyFile: string): string {
  if (error instanceof MalformedKeyError) return error.message;
  if (errorCode(error) === 'ENOENT' && error instanceof Error && 'path' in error && error.path === keyFile)
    return `there is no stake key file ${keyFile}; mount the Secret that holds it`;
  return errorMessage(error);
}

/** Removes a socket file that a crash left behind. Throws when another signer answers on it. */
async function removeDeadSocket(path: string): Promise<void> {
  const alive = await new Promise<boolean>((resolve, reject) => {
    const connection = createConnection({ path, timeout: 1_000 });
    const settle = (answer: boolean): void => {
      connection.destroy();
      resolve(answer);
    };
    connection.once('connect', () => settle(true));
    connection.once('timeout', () => settle(true));
    connection.once('error', (error) => {
      const code = errorCode(error);
      if (code === 'ENOENT' || code === 'ECONNREFUSED') settle(false);
      else reject(error);
    });
  });
  if (alive) throw new SocketInUseError(path);
  await removeIfThere(realDisk, path);
}
