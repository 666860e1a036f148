/** Which runtime of a validator runs a Model, and what a runtime may not do. Pure. */
import type { Runtime } from '../../api/index.ts';
import { isRecord } from '../../lib/base/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { servingRuntimeOf } from './serving-runtime.ts';
import type { CodeWorld, Protected } from './world.ts';

export type RuntimeChoice =
  | { readonly is: 'allowed'; readonly runtime: Runtime }
  /** The message has the fix. */
  | { readonly is: 'refused'; readonly message: string };

type TemplateSpec = Readonly<Record<string, unknown>>;

const WHERE = 'of the ValidatorNode, or of the template of its fleet';

export function chooseRuntime(
  world: Pick<CodeWorld, 'model' | 'code' | 'protected' | 'predictor'>,
  node: ValidatorNode,
): RuntimeChoice {
  const { code } = world;
  const { runtimes = [] } = node.spec;
  if (code.runtime === undefined) return { is: 'refused', message: howToGiveCode(world.model, runtimes) };
  const named = runtimes.find(({ name }) => name === code.runtime);
  const runtime = named && world.predictor !== undefined ? servingRuntimeOf(named) : named;
  if (runtime === undefined) {
    const others = runtimes.map(({ name }) => name).join(' or ');
    const otherwise = others === '' ? '' : ` Or set code.runtime to ${others}.`;
    return { is: 'refused', message: `There is no runtime ${code.runtime}. Add it to runtimes ${WHERE}.${otherwise}` };
  }
  const brought = (['upload', 'image', 'command'] as const).filter((field) => code[field] !== undefined);
  if (brought.length > 0 && runtime.allowCode !== true) {
    const fields = brought.map((field) => `code.${field}`).join(' and ');
    const message = `Runtime ${runtime.name} does not allow ${fields}. Set its allowCode to true in runtimes ${WHERE}. Or remove ${fields} from the Model.`;
    return { is: 'refused', message };
  }
  const otherImage = whyOtherImage(code, runtime);
  if (otherImage !== undefined) return { is: 'refused', message: otherImage };
  const spec = runtime.podTemplate?.spec ?? {};
  const forbidden = forbiddenIn(spec, world.protected) ?? hostAccessIn(spec);
  if (forbidden === undefined) return { is: 'allowed', runtime };
  return {
    is: 'refused',
    message: `The podTemplate of runtime ${runtime.name} ${forbidden}. Remove that from runtimes ${WHERE}.`,
  };
}

/** For the Model of an agreement, which names nothing that could be run. */
function howToGiveCode({ metadata, spec }: CodeWorld['model'], runtimes: readonly Runtime[]): string {
  const { name, namespace } = metadata;
  const patch = JSON.stringify({ spec: { code: { runtime: runtimes[0]?.name ?? 'NAME' } } });
  const setRuntime = `kubectl patch mdl ${name} -n ${namespace} --type merge -p '${patch}'`;
  if (spec.code?.imageDigest !== undefined)
    return `Nothing runs until you name a runtime whose image ends with @${spec.code.imageDigest}: ${setRuntime}`;
  return (
    `Nothing runs until you give this Model your own copy of the code: murmur train PATH --name ${name} -n ${namespace}\n` +
    `Or name a runtime whose image has it: ${setRuntime}`
  );
}

/** Other owners cannot check this. It keeps an owner from running other code by mistake. */
function whyOtherImage(code: CodeWorld['code'], runtime: Runtime): string | undefined {
  const { imageDigest, image = runtime.image, upload, command } = code;
  if (imageDigest === undefined) return undefined;
  if ((upload ?? command) !== undefined)
    return 'With code.imageDigest, only the code in that image may run. Remove code.upload and code.command from the Model.';
  if (image.endsWith(`@${imageDigest}`)) return undefined;
  const field = code.image === undefined ? `the image of runtime ${runtime.name}` : 'code.image';
  return `Image ${image} is not that of code.imageDigest. Set ${field} to a name that ends with @${imageDigest}.`;
}

/** What a template does that a training pod must not, as the end of a sentence. */
function forbiddenIn(spec: TemplateSpec, { secrets, claims, serviceAccounts }: Protected): string | undefined {
  // null removes the operator's value, and the defaults of Kubernetes are true and Always.
  const { automountServiceAccountToken = false, restartPolicy = 'Never' } = spec;
  if (automountServiceAccountToken !== false || valuesOf(spec, 'serviceAccountToken').length > 0)
    return 'mounts the token of a service account, which training pods never get';
  if (restartPolicy !== 'Never') return 'sets restartPolicy, although the operator replaces the pods that have ended';
  const account = serviceAccountsIn(spec).find((name) => serviceAccounts.has(name));
  if (account !== undefined) return `uses the service account ${account}, which is that of a validator`;
  const key = secretsIn(spec).find((name) => secrets.has(name));
  if (key !== undefined) return `reads Secret ${key}, which holds a key`;
  const volume = [...claimsIn(spec), ...clonesIn(spec)].find((name) => claims.has(name));
  return volume === undefined ? undefined : `reads claim ${volume}, which is the volume of a validator`;
}

/** The node has the keys and volumes of the validators that run on it. */
function hostAccessIn(spec: TemplateSpec): string | undefined {
  const has = (field: string): boolean => valuesOf(spec, field).some(Boolean);
  if (has('hostNetwork')) return 'sets hostNetwork, with which NetworkPolicies do not apply to the code';
  const field = ['hostPath', 'hostPID', 'privileged'].find(has);
  return field === undefined ? undefined : `sets ${field}, with which the code could read the files of validators`;
}

/** `serviceAccount` is the older name of the field, which Kubernetes still accepts. */
export const serviceAccountsIn = (spec: TemplateSpec = {}): readonly string[] =>
  [spec.serviceAccountName, spec.serviceAccount].filter((name) => typeof name === 'string').filter(Boolean);

/** The claims that a pod spec, or a part of one, mounts. */
export const claimsIn = (spec: unknown): readonly string[] => valuesOf(spec, 'claimName').map(String);

/** The objects from which ephemeral volumes are filled. */
function clonesIn(spec: unknown): readonly string[] {
  const sources = ['dataSource', 'dataSourceRef'].flatMap((field) => valuesOf(spec, field));
  return valuesOf(sources, 'name').map(String);
}

/** The Secrets that volumes, projected volumes, `env` and `envFrom` name. */
function secretsIn(spec: unknown): readonly string[] {
  const references = ['secret', 'secretRef', 'secretKeyRef'].flatMap((field) => valuesOf(spec, field));
  return [...valuesOf(spec, 'secretName'), ...valuesOf(references, 'name')].map(String);
}

/** The values of all fields with this name, at any depth. A template has no schema, so it can have any shape. */
function valuesOf(value: unknown, field: string): readonly unknown[] {
  if (Array.isArray(value)) return value.flatMap((item) => valuesOf(item, field));
  if (!isRecord(value)) return [];
  return Object.entries(value).flatMap(([name, inner]) => (name === field ? [inner] : valuesOf(inner, field)));
}
