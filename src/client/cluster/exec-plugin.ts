/** Runs the credential plugin of a kubeconfig as client-go does, and keeps its credential in memory while it is valid. */
import { spawn } from 'node:child_process';
import { createSecureContext } from 'node:tls';
import { isatty } from 'node:tty';
import { z } from 'zod';
import { type CommandError, failed, reasonOf } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import type { ExecFields } from './kubeconfig-fields.ts';

/** What a plugin returns: a token, a client certificate with its key (PEM), or both. */
export interface PluginCredential {
  readonly token: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
  /** Unix ms. */
  readonly expiresAt: number | undefined;
}

/** Where a plugin runs. Its prompts go straight to the standard error of this process. */
export interface PluginIo extends Pick<ClientIo, 'env' | 'folder'>, Partial<Pick<ClientIo, 'now' | 'signal'>> {
  /** Whether standard input is a terminal. By default, the operating system is asked. */
  readonly hasTerminal?: boolean;
}

const MAX_OUTPUT_BYTES = 2 ** 20;

const text = z
  .string()
  .nullish()
  .transform((value) => value || undefined);
const credentialSchema = z.object({
  status: z.object({
    token: text,
    clientCertificateData: text,
    clientKeyData: text,
    expirationTimestamp: text,
  }),
});

/** By environment and plugin. A command may read its kubeconfig several times, and must ask for only one sign-in. */
const caches = new WeakMap<ClientIo['env'], Map<string, PluginCredential>>();

export class ExecPlugin {
  readonly #exec: ExecFields;
  readonly #origin: string;
  readonly #cluster: object | undefined;
  readonly #io: PluginIo;
  readonly #cache: Map<string, PluginCredential>;
  readonly #key: string;
  #running: Promise<PluginCredential> | undefined;

  /**
   * @param origin the user's entry in the kubeconfig, for messages
   * @param cluster `spec.cluster` of the ExecCredential, which is passed only with `provideClusterInfo`
   */
  constructor(exec: ExecFields, origin: string, cluster: object, io: PluginIo) {
    this.#exec = exec;
    this.#origin = origin;
    this.#cluster = exec.provideClusterInfo === true ? cluster : undefined;
    this.#io = io;
    this.#key = JSON.stringify([origin, exec, cluster]);
    this.#cache = caches.get(io.env) ?? new Map();
    caches.set(io.env, this.#cache);
  }

  /**
   * The cached credential, or a new one. There is no time limit, since a person may have to sign in.
   * @param signal ends the plugin, if this call starts it
   */
  async credential(signal = this.#io.signal): Promise<PluginCredential> {
    const known = this.#cache.get(this.#key);
    const now = (this.#io.now ?? Date.now)();
    if (known !== undefined && now < (known.expiresAt ?? Number.POSITIVE_INFINITY)) return known;
    this.#running ??= this.#renew(signal).finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  /** Drops a credential that the server rejected, unless it was already replaced. */
  forget(credential: PluginCredential): boolean {
    return this.#cache.get(this.#key) === credential && this.#cache.delete(this.#key);
  }

  async #renew(signal: AbortSignal | undefined): Promise<PluginCredential> {
    const credential = this.#parse(await this.#run(signal));
    this.#cache.set(this.#key, credential);
    return credential;
  }

  async #run(signal: AbortSignal | undefined): Promise<string> {
    signal?.throwIfAborted();
    const {
      command,
      args = [],
      env = [],
      interactiveMode,
      apiVersion = 'client.authentication.k8s.io/v1beta1',
    } = this.#exec;
    const interactive = interactiveMode !== 'Never' && (this.#io.hasTerminal ?? isatty(0));
    if (interactiveMode === 'Always' && !interactive) {
      throw this.#failure(
        'has interactiveMode: Always, but standard input is not a terminal',
        'Run the command in a terminal, or use a context that needs none.',
      );
    }
    const info = { kind: 'ExecCredential', apiVersion, spec: { cluster: this.#cluster, interactive } };
    const own = Object.fromEntries(env.map(({ name, value }) => [name, value ?? '']));
    const child = spawn(command, args, {
      cwd: this.#io.folder,
      env: { ...this.#io.env, ...own, KUBERNETES_EXEC_INFO: JSON.stringify(info) },
      stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
      signal,
    });
    return new Promise((resolve, reject) => {
      const parts: Buffer[] = [];
      let size = 0;
      const giveUp = (why: unknown): void => {
        reject(why);
        child.kill();
        // Programs that the plugin has started may keep the pipe open.
        child.stdout.destroy();
      };
      child.stdout.on('data', (bytes: Buffer) => {
        size += bytes.length;
        if (size > MAX_OUTPUT_BYTES) giveUp(this.#failure(`printed more than ${MAX_OUTPUT_BYTES} bytes`));
        else parts.push(bytes);
      });
      child.on('error', (error) => giveUp(signal?.aborted ? signal.reason : this.#notStarted(error)));
      child.on('close', (code, killedBy) => {
        if (code === 0) return resolve(Buffer.concat(parts).toString('utf8'));
        const how = code === null ? `was ended by ${killedBy}` : `failed with exit code ${code}`;
        reject(this.#failure(how, 'Follow what the plugin printed on standard error. You may have to sign in again.'));
      });
    });
  }

  /** Errors never quote the output, which may hold a token. */
  #parse(printed: string): PluginCredential {
    let json: unknown;
    try {
      json = JSON.parse(printed);
    } catch {
      throw this.#failure('did not print JSON');
    }
    const status = credentialSchema.safeParse(json).data?.status;
    if (status === undefined) throw this.#failure('did not print an ExecCredential with a valid status');
    const { token, clientCertificateData: cert, clientKeyData: key, expirationTimestamp } = status;
    if ((cert === undefined) !== (key === undefined)) {
      throw this.#failure('returned only one of clientCertificateData and clientKeyData');
    }
    if (token === undefined && cert === undefined) throw this.#failure('returned no token and no client certificate');
    try {
      if (cert !== undefined) createSecureContext({ cert, key });
    } catch (error) {
      throw this.#failure(`returned a client certificate or key that cannot be used (${reasonOf(error)})`);
    }
    const expiresAt = expirationTimestamp === undefined ? undefined : Date.parse(expirationTimestamp);
    if (Number.isNaN(expiresAt)) throw this.#failure('returned an expirationTimestamp that is not a time');
    return { token, cert, key, expiresAt };
  }

  #notStarted(error: NodeJS.ErrnoException): CommandError {
    if (error.code !== 'ENOENT') return this.#failure(`cannot be started (${error.code ?? error.message})`);
    const hint = this.#exec.installHint?.replace(/[^\P{C}\n\t]/gu, '').trim();
    return this.#failure('was not found', hint || 'Install it, or correct exec.command in the kubeconfig.');
  }

  #failure(
    what: string,
    fix = 'Check the field exec of this user, and that the plugin works with kubectl.',
  ): CommandError {
    return failed(`The credential plugin ${this.#exec.command} of the ${this.#origin} ${what}.`, fix);
  }
}
