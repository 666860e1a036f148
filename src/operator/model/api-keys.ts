import { modelUid, REASONS } from '../../api/index.ts';
import { defined, errorMessage } from '../../lib/base/index.ts';
import { type Client, KubeError, Secret } from '../../lib/kube/index.ts';
import { apiKeyDigestOf, type CharterModel } from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';

/** Shorter keys could be guessed from their digest, which all members of the network know. */
const MIN_KEY_LENGTH = 16;
/** How often a Secret is read. The operator watches only its own Secrets. */
const READ_EVERY_MS = 30_000;
/** How often while it has no usable key. */
const RETRY_MS = 5_000;

export type ApiKeyDigests = Pick<CharterModel, 'apiKeyDigest' | 'previousApiKeyDigest'>;

/** The result of reading a model's API key. It never contains the key. */
export type ApiKeyState =
  | ({ readonly is: 'valid' } & ApiKeyDigests)
  | ({
      readonly is: 'wrong';
      readonly reason: 'ApiKeyMissing' | 'ApiKeyInvalid';
      readonly message: string;
    } & ApiKeyDigests)
  /** The API server did not say what the Secret contains. */
  | { readonly is: 'unknown'; readonly message: string };

type SecretRef = NonNullable<NonNullable<Model['spec']['serving']>['apiKeySecretRef']>;

interface Reading {
  readonly ref: SecretRef;
  readonly state: ApiKeyState;
  /** Monotonic ms. */
  readonly dueAt: number;
}

const isSameRef = (a: SecretRef | undefined, b: SecretRef): boolean => a?.name === b.name && a.key === b.key;

/** The digests of the API keys of all Models. The controller of Models reads them, and that of networks writes them into charters. */
export class ApiKeys {
  /** By uid of the Model. */
  readonly #readings = new Map<string, Reading>();
  readonly #monotonic: () => number;

  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
  }

  /**
   * Reads the model's Secret if that is due.
   * @returns undefined if the spec names no key. `againInMs` says when to call this again
   */
  async refresh(
    client: Pick<Client, 'find'>,
    model: Model,
  ): Promise<{ readonly state: ApiKeyState; readonly isChanged: boolean; readonly againInMs: number } | undefined> {
    const { uid = '', namespace = '' } = model.metadata;
    const ref = model.spec.serving?.apiKeySecretRef;
    if (ref === undefined) {
      this.forget(uid);
      return undefined;
    }
    const last = this.#readingOf(uid, ref);
    const left = (last?.dueAt ?? 0) - this.#monotonic();
    if (last !== undefined && left > 0) return { state: last.state, isChanged: false, againInMs: Math.ceil(left) };
    const state = await client.find(Secret, { namespace, name: ref.name }).then(
      (secret) => checkKey(modelUid(model), ref, secret),
      (error: unknown) => unreadable(ref, error),
    );
    const againInMs = state.is === 'valid' ? READ_EVERY_MS : RETRY_MS;
    this.#readings.set(uid, { ref, state, dueAt: this.#monotonic() + againInMs });
    return { state, isChanged: JSON.stringify(state) !== JSON.stringify(last?.state), againInMs };
  }

  /**
   * The digests for a charter, by uid. Without one, validators refuse all requests for a model that needs a key.
   * @param recorded the models of the last charter. Their digests stay until their Secrets have been read
   */
  digests(models: readonly Model[], recorded: readonly CharterModel[]): ReadonlyMap<string, ApiKeyDigests> {
    return new Map(
      models.flatMap((model) => {
        const { uid = '' } = model.metadata;
        const ref = model.spec.serving?.apiKeySecretRef;
        const state = ref && this.#readingOf(uid, ref)?.state;
        if (ref === undefined) return [];
        const last = recorded.find(
          (one) => one.uid === modelUid(model) && isSameRef(one.spec.serving?.apiKeySecretRef, ref),
        );
        const { apiKeyDigest, previousApiKeyDigest } =
          (state === undefined || state.is === 'unknown' ? last : state) ?? {};
        return [[uid, defined({ apiKeyDigest, previousApiKeyDigest })] as const];
      }),
    );
  }

  forget(uid: string): void {
    this.#readings.delete(uid);
  }

  /** For an operator that no longer leads: keys can be rotated before it leads again. */
  forgetAll(): void {
    this.#readings.clear();
  }

  #readingOf(uid: string, ref: SecretRef): Reading | undefined {
    const reading = this.#readings.get(uid);
    return isSameRef(reading?.ref, ref) ? reading : undefined;
  }
}

const CLOSED = 'Until then, validators refuse all requests for predictions.';

const isValid = (apiKey: string): boolean => apiKey.length >= MIN_KEY_LENGTH && /^[\x20-\x7e]+$/.test(apiKey);

function checkKey(uid: string, { name, key }: SecretRef, secret: Secret | undefined): ApiKeyState {
  const wrong = (reason: 'ApiKeyMissing' | 'ApiKeyInvalid', message: string): ApiKeyState => ({
    is: 'wrong',
    reason,
    message: `${message} ${CLOSED}`,
  });
  if (secret === undefined) {
    const create = `kubectl create secret generic ${name} --from-file=${key}=FILE`;
    return wrong(REASONS.ApiKeyMissing, `Secret ${name} with the API key does not exist. Create it: ${create}.`);
  }
  const { data = {} } = secret;
  if (!Object.hasOwn(data, key))
    return wrong(
      REASONS.ApiKeyMissing,
      `Secret ${name} has no key ${key}. Add it, or correct serving.apiKeySecretRef.key.`,
    );
  const read = (entry: string): string =>
    Buffer.from(data[entry] ?? '', 'base64')
      .toString()
      .trim();
  const [apiKey, previous] = [read(key), read(`${key}.previous`)];
  const rule = `API key in Secret ${name} must be one line of at least ${MIN_KEY_LENGTH} printable ASCII characters.`;
  if (!isValid(apiKey))
    return wrong(REASONS.ApiKeyInvalid, `The ${rule} Replace it, for example with the output of openssl rand -hex 32.`);
  const apiKeyDigest = apiKeyDigestOf(uid, apiKey);
  if (previous === '') return { is: 'valid', apiKeyDigest };
  if (isValid(previous)) return { is: 'valid', apiKeyDigest, previousApiKeyDigest: apiKeyDigestOf(uid, previous) };
  const message = `The previous ${rule} Correct or remove ${key}.previous. Until then, only ${key} is accepted.`;
  return { is: 'wrong', reason: REASONS.ApiKeyInvalid, message, apiKeyDigest };
}

function unreadable({ name }: SecretRef, error: unknown): ApiKeyState {
  if (!(error instanceof KubeError)) throw error;
  const why = errorMessage(error).slice(0, 1_000);
  return {
    is: 'unknown',
    message: `Secret ${name} cannot be read, so validators keep the last API key, if they have one: ${why}`,
  };
}
