import { REASONS } from '../../api/index.ts';
import { BadRequest, Forbidden, Invalid } from '../../lib/kube/index.ts';

/** An error of the API server that needs a user. It becomes a condition instead of being retried. */
export interface Refusal {
  readonly reason: 'Forbidden' | 'SpecInvalid' | 'NameTaken' | 'NotInAgreement' | 'SuspendRefused';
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

/** The refusal for an error; undefined if retrying may help. */
export function refusalOf(error: unknown): Refusal | undefined {
  if (error instanceof Forbidden) {
    return { reason: REASONS.Forbidden, message: `${sentence(error)} ${fixFor(error)}` };
  }
  // The operator's own objects are valid, so the error must come from the spec, such as spec.podTemplate.
  if (error instanceof Invalid || error instanceof BadRequest) {
    return { reason: REASONS.SpecInvalid, message: `${sentence(error)} Correct this field in the spec.` };
  }
  return undefined;
}

/** What to do about something forbidden. The texts are those of the admission plugin ResourceQuota. */
function fixFor({ message }: Error): string {
  // "must specify limits.cpu for: signer,validator; limits.memory for: signer", or "must specify limits.cpu,limits.memory"
  const listed = /must specify (.+)/.exec(message)?.[1];
  const missing = listed?.split('; ').flatMap((part) => part.split(' ', 1).join('').split(','));
  if (missing !== undefined) {
    const fields = missing.map(
      (name) => `spec.resources.${/^(limits|requests)\./.test(name) ? name : `requests.${name}`}`,
    );
    return `Set ${fields.join(' and ')}, since a quota of the namespace asks for it.`;
  }
  if (message.includes('exceeded quota') && /requested: (count\/)?services=/.test(message)) return 'Raise the quota.';
  if (/exceeded quota/.test(message)) return 'Raise the quota, or lower spec.resources.';
  return 'Allow the operator to do this, or change the spec so that it is not needed.';
}

const sentence = ({ message }: Error): string => message.slice(0, 2_000).replace(/[.\s]*$/, '.');
