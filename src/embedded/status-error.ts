/** Errors of the API, with the messages and codes of Kubernetes, on which clients rely. */
import type { Cause } from './cause.ts';
import type { Fields } from './json.ts';
import { type Resource, resourceText } from './resource.ts';

/** An error response. `status` is its body. */
export class StatusError extends Error {
  readonly code: number;
  readonly reason: string;
  readonly details: Fields | undefined;

  constructor(code: number, reason: string, message: string, details?: Fields) {
    super(message);
    this.name = 'StatusError';
    this.code = code;
    this.reason = reason;
    this.details = details;
  }

  get status(): Fields {
    return {
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Failure',
      message: this.message,
      ...(this.reason === '' ? {} : { reason: this.reason }),
      ...(this.details === undefined ? {} : { details: this.details }),
      code: this.code,
    };
  }
}

type Named = Pick<Resource, 'group' | 'plural' | 'kind'>;

export const detailsOf = ({ group, plural }: Named, name: string): Fields => ({
  name,
  ...(group === '' ? {} : { group }),
  kind: plural,
});

export const notFound = (resource: Named, name: string): StatusError =>
  new StatusError(404, 'NotFound', `${resourceText(resource)} "${name}" not found`, detailsOf(resource, name));

export const alreadyExists = (resource: Named, name: string): StatusError =>
  new StatusError(
    409,
    'AlreadyExists',
    `${resourceText(resource)} "${name}" already exists`,
    detailsOf(resource, name),
  );

export const conflict = (resource: Named, name: string, why: string): StatusError =>
  new StatusError(
    409,
    'Conflict',
    `Operation cannot be fulfilled on ${resourceText(resource)} "${name}": ${why}`,
    detailsOf(resource, name),
  );

export const invalid = (resource: Named, name: string, causes: readonly Cause[]): StatusError => {
  const { group, kind } = resource;
  const messages = causes.map(({ field, message }) => (field === '' ? message : `${field}: ${message}`));
  const kindText = group === '' ? kind : `${kind}.${group}`;
  return new StatusError(
    422,
    'Invalid',
    `${kindText} "${name}" is invalid: ${messages.length === 1 ? messages[0] : `[${messages.join(', ')}]`}`,
    { ...(name === '' ? {} : { name }), ...(group === '' ? {} : { group }), ...(kind === '' ? {} : { kind }), causes },
  );
};

export const badRequest = (message: string): StatusError => new StatusError(400, 'BadRequest', message);

export const forbidden = (resource: Named, name: string, why: string): StatusError =>
  new StatusError(
    403,
    'Forbidden',
    `${resourceText(resource)} "${name}" is forbidden: ${why}`,
    detailsOf(resource, name),
  );

export const expired = (message: string): StatusError => new StatusError(410, 'Expired', message);

export const methodNotAllowed = (message: string): StatusError => new StatusError(405, 'MethodNotAllowed', message);

export const unavailable = (message: string): StatusError => new StatusError(503, 'ServiceUnavailable', message);
