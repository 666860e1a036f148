import { LABELS, REASONS } from '../../api/index.ts';
import { BadRequest, Forbidden, Invalid, type KubeObject } from '../../lib/kube/index.ts';
import { limitsIn, podLimitFix, volumeLimitFix } from './limit-range.ts';

/** An error of the API server that needs a user. It becomes a condition instead of being retried. */
export interface Refusal {
  readonly reason:
    | 'Forbidden'
    | 'SpecInvalid'
    | 'NameTaken'
    | 'NotInAgreement'
    | 'SuspendRefused'
    | 'PrivacyBudgetExceeded';
  /** What was refused, why, and what to do about it. */
  readonly message: string;
  /** Kind of the object that was refused, or whose name is taken. */
  readonly kind?: string;
}

/** The refusal if a foreign object has a name that a validator needs. @param more another fix, as a sentence */
export const nameTaken = (kind: string, name: string, more?: string): Refusal => ({
  reason: REASONS.NameTaken,
  kind,
  message: [
    `${kind} ${name} exists but does not belong to this validator.`,
    'Rename or delete it, or give this ValidatorNode another name.',
    ...(more === undefined ? [] : [more]),
  ].join(' '),
});

/** The refusal for an error; undefined if retrying may help. @param object what was to be written */
export function refusalOf(error: unknown, object?: KubeObject): Refusal | undefined {
  if (error instanceof Forbidden) {
    const fix = limitFix(error, object) ?? quotaFix(error) ?? policyFix(error);
    return { reason: REASONS.Forbidden, message: `${sentence(error)} ${fix}${whichSpec(fix, object)}` };
  }
  // The operator's own objects are valid, so the error must come from the spec, such as spec.podTemplate.
  if (error instanceof Invalid || error instanceof BadRequest) {
    const fix = limitFix(error, object) ?? 'Correct this field in the spec.';
    return { reason: REASONS.SpecInvalid, message: `${sentence(error)} ${fix}${whichSpec(fix, object)}` };
  }
  return undefined;
}

/** A fleet would undo a change of its ValidatorNode. */
function whichSpec(fix: string, object: KubeObject | undefined): string {
  const fleet = object?.metadata.labels?.[LABELS.fleet];
  return fleet !== undefined && fix.includes('spec')
    ? ` That spec is spec.template.spec of ValidatorFleet ${fleet}.`
    : '';
}

function limitFix({ message }: Error, object: KubeObject | undefined): string | undefined {
  const limits = limitsIn(message);
  return limits.length === 0 ? undefined : (podLimitFix(object, limits) ?? volumeLimitFix(limits));
}

/** The field of a spec that uses up this resource of a quota; none if the quota counts objects. */
function fieldOf(resource: string): readonly string[] {
  if (resource.endsWith('requests.storage')) return ['storage.size'];
  if (/^(cpu|memory|ephemeral-storage)$/.test(resource)) return [`resources.requests.${resource}`];
  if (!/^(requests|limits)\./.test(resource)) return [];
  return [resource.includes('/') ? 'resources.gpu' : `resources.${resource}`];
}

/** The texts are those of the admission plugin ResourceQuota. */
function quotaFix({ message }: Error): string | undefined {
  // "must specify limits.cpu for: signer,validator; limits.memory for: signer", or "must specify limits.cpu,limits.memory"
  const missing = /must specify (.+)/
    .exec(message)?.[1]
    ?.split('; ')
    .flatMap((part) => {
      const [resources = '', containers = ''] = part.split(' for: ');
      const specs = new Set(containers.split(',').map((name) => (name === 'vllm' ? 'spec.vllm' : 'spec')));
      return [...specs].flatMap((spec) =>
        resources
          .split(',')
          .flatMap(fieldOf)
          .map((field) => `${spec}.${field}`),
      );
    });
  if (missing?.length) return `Set ${missing.join(' and ')}, since a quota of the namespace asks for it.`;
  // "exceeded quota: team, requested: limits.cpu=1,pods=1, used: ..." lists only what is exceeded.
  const [, quota, requested] = /exceeded quota: ([^\s,]+), requested: (\S+)/.exec(message) ?? [];
  if (requested === undefined) return undefined;
  const fields = requested
    .split(',')
    .filter(Boolean)
    .map((entry) => fieldOf(entry.slice(0, entry.indexOf('='))));
  if (fields.flat().join() === 'storage.size')
    return `Raise the quota ${quota}, or lower spec.storage.size. It cannot go below the size of a volume that exists.`;
  return fields.some(({ length }) => length === 0)
    ? `Raise the quota ${quota}, or delete other objects that it counts.`
    : `Raise the quota ${quota}, or lower spec.${[...new Set(fields.flat())].join(' and spec.')}.`;
}

function policyFix({ message }: Error): string {
  if (message.includes('violates PodSecurity'))
    return 'Correct spec.podTemplate, or lower the level in the label pod-security.kubernetes.io/enforce of the namespace.';
  if (message.includes('must support resize'))
    return 'A storage class needs allowVolumeExpansion: true. For a larger volume on this one, create a new validator.';
  return / cannot \w+ resource /.test(message)
    ? 'Allow the operator to do this, or change the spec so that it is not needed.'
    : 'Change the spec so that the cluster admits it, or ask an administrator for an exception.';
}

const sentence = ({ message }: Error): string => message.slice(0, 2_000).replace(/[.\s]*$/, '.');
