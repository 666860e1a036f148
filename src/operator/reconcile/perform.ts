import { FIELD_MANAGER, FINALIZER, KEY_FILE, LABELS } from '../../api/index.ts';
import {
  AlreadyExists,
  type AnyKind,
  Forbidden,
  type KubeObject,
  keyOf,
  NotFound,
  type ReconcileContext,
  Secret,
} from '../../lib/kube/index.ts';
import type { Action, KeyKind } from './action.ts';
import { nameTaken, type Refusal, refusalOf } from './refusal.ts';

/** Generates keys. Passed in, so that tests can count them. */
export interface KeyGenerator {
  /** A new key, as it is stored in the Secret. */
  make(which: KeyKind): Promise<Uint8Array>;
}

export interface PerformOptions {
  readonly keys?: KeyGenerator;
  /** What `record` does. */
  readonly record?: () => Promise<void>;
  /** Called for each object that was really created, applied or deleted, not for those that needed no change. */
  readonly onDone?: (action: Action) => void;
}

/**
 * Performs the actions of a plan at the same time.
 * @returns errors that need a user, for a condition
 * @throws every other error, so that the reconcile is retried
 */
export async function perform(
  context: ReconcileContext,
  actions: readonly Action[],
  options: PerformOptions = {},
): Promise<readonly Refusal[]> {
  const outcomes = await Promise.allSettled(actions.map((action) => act(context, action, options)));
  const refused: Refusal[] = [];
  for (const [index, outcome] of outcomes.entries()) {
    if (outcome.status === 'fulfilled') {
      if (outcome.value !== undefined) refused.push(outcome.value);
    } else {
      const action = actions[index];
      const refusal = refusalOf(outcome.reason, action && writtenBy(action));
      if (refusal === undefined) throw outcome.reason;
      refused.push(action !== undefined && 'kind' in action ? { ...refusal, kind: action.kind.kind } : refusal);
    }
  }
  return refused;
}

function writtenBy(action: Action): KubeObject | undefined {
  if (action.do === 'delete') return action.successor;
  return action.do === 'create' || action.do === 'apply' ? action.object : undefined;
}

async function act(context: ReconcileContext, action: Action, options: PerformOptions): Promise<Refusal | undefined> {
  const { client } = context;
  switch (action.do) {
    case 'apply':
      await context.apply(action.object);
      options.onDone?.(action);
      return undefined;
    case 'patch':
      await client.patch(action.kind, action.key, action.patch, { fieldManager: FIELD_MANAGER }).catch(ignoreGone);
      options.onDone?.(action);
      return undefined;
    case 'create':
      return create(context, action.kind, action.object, () => options.onDone?.(action));
    case 'makeKey': {
      if (options.keys === undefined)
        throw new TypeError('the plan creates a key, but perform() was called without a KeyGenerator');
      const bytes = await options.keys.make(action.which);
      const data = { [KEY_FILE[action.which]]: Buffer.from(bytes).toString('base64') };
      const secret = { ...(action.secret as Secret), data };
      return create(context, Secret, secret, () => options.onDone?.(action));
    }
    case 'delete':
      if (action.successor !== undefined) await rehearse(context, action.kind, action.successor);
      await client
        .delete(action.kind, action.key, {
          uid: action.uid,
          ...(action.graceSeconds === undefined ? {} : { gracePeriodSeconds: action.graceSeconds }),
        })
        .then(() => options.onDone?.(action), ignoreGone);
      return undefined;
    case 'record':
      await options.record?.();
      return undefined;
    case 'finalizer':
      await setFinalizer(context, action);
      return undefined;
  }
}

/** A dry run, so that nothing is deleted whose successor would be refused, for example by a policy for pods. */
async function rehearse({ client }: ReconcileContext, kind: AnyKind, object: KubeObject): Promise<void> {
  await client.rehearse(kind, object).catch((error: unknown) => {
    if (!isOverQuota(error)) throw error;
  });
}

/** A quota may forbid a second pod, but not one that replaces the first. Kubernetes tells them apart by the message only. */
const isOverQuota = (error: unknown): boolean => error instanceof Forbidden && /exceeded quota/i.test(error.message);

/**
 * Creates an object unless it exists already, for example because the cache does not show the last write yet. If the existing one
 * belongs to something else, the result is a refusal.
 */
async function create(
  { client }: ReconcileContext,
  kind: AnyKind,
  object: KubeObject,
  onDone: () => void,
): Promise<Refusal | undefined> {
  try {
    await client.create(kind, object, { fieldManager: FIELD_MANAGER });
    onDone();
    return undefined;
  } catch (error) {
    if (!(error instanceof AlreadyExists)) throw error;
    const label = object.metadata.labels?.[LABELS.node];
    const there = await client.find(kind, keyOf(object));
    if (there === undefined || label === undefined || there.metadata.labels?.[LABELS.node] === label) return undefined;
    return nameTaken(kind.kind, object.metadata.name);
  }
}

/** Ignores that an object is gone already. Other errors are thrown; after a Conflict, the cache will show a newer object. */
function ignoreGone(error: unknown): void {
  if (!(error instanceof NotFound)) throw error;
}

async function setFinalizer(
  { client }: ReconcileContext,
  { kind, object, present, name = FINALIZER }: Extract<Action, { do: 'finalizer' }>,
): Promise<void> {
  const { finalizers = [], resourceVersion } = object.metadata;
  const next = present ? [...finalizers, name] : finalizers.filter((one) => one !== name);
  await client
    .patch(kind, keyOf(object), { metadata: { finalizers: next } }, { resourceVersion, fieldManager: FIELD_MANAGER })
    .catch((error: unknown) => {
      if (present || !(error instanceof NotFound)) throw error;
    });
}
