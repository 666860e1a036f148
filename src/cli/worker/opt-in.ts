/** What a Model lacks before a worker can be invited, and what that worker will see. Pure. */
import {
  ANNOTATIONS,
  agreedUidOf,
  conflictsOf,
  HOST_PORT,
  type Model,
  type ModelWorkers,
  PORTS,
  WrittenSpec,
  withValue,
  workersServiceName,
} from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { defined } from '../../lib/base/index.ts';
import { multiaddrsOf } from '../../network/membership/index.ts';
import { serviceOf } from '../network/seat-specs.ts';

export interface OptInFlags {
  readonly enable?: boolean;
  readonly expose?: 'NodePort' | 'LoadBalancer';
  /** `host:port`. */
  readonly address?: string;
}

export function disclosureOf({ spec }: Model): string {
  const base = spec.architecture.pretrained === undefined ? '' : 'the pretrained base, ';
  return `A worker sees the spec, ${base}the weights, the optimizer's state and, in time, all training rows. It gets no held-out rows.`;
}

/** `learning.workers` as it has to be for an invitation with these flags. @throws CommandError */
export function workersFor(model: Model, flags: OptInFlags, isEmbedded: boolean): ModelWorkers {
  const { expose, address } = flags;
  const present = model.spec.learning.workers ?? optIn(model, flags);
  if (expose !== undefined) return exposed(present, expose, address, isEmbedded);
  // There, a node port is open to this machine only.
  if (isEmbedded) return { ...present, service: present.service ?? { type: 'NodePort' } };
  if ((address ?? present.address) !== undefined || present.service?.type === 'LoadBalancer') return present;
  const { name, namespace } = model.metadata;
  throw usageError(
    `It is not known where workers reach Model ${name}.`,
    'Add --expose LoadBalancer, or --expose NodePort --address NODE:30404. ' +
      `If you forward a port to ${workersServiceName(name)}.${namespace}.svc:${PORTS.workers} yourself, add --address HOST:PORT.`,
  );
}

function optIn(model: Model, { enable }: OptInFlags): ModelWorkers {
  const { metadata, spec } = model;
  const wanted = withValue(spec, 'learning.workers', { admit: 'Invited', rollback: {} });
  const { data, error } = WrittenSpec.safeParse(wanted);
  const problems = [
    ...(error?.issues.map(({ message }) => message) ?? []),
    ...(metadata.annotations?.[ANNOTATIONS.job] === undefined
      ? []
      : conflictsOf('job', wanted).map(({ says }) => says)),
  ];
  const workers = data?.learning.workers;
  if (workers === undefined || problems.length > 0)
    throw failed(`Model ${metadata.name} cannot have workers.`, problems.join(' '));
  const closed = `Model ${metadata.name} does not admit workers. ${disclosureOf(model)}`;
  if (agreedUidOf(model) !== undefined)
    throw failed(
      closed,
      'All owners must agree: set learning.workers.admit to Invited, and run murmur network propose --model FILE.',
    );
  if (!enable)
    throw failed(
      closed,
      'To allow that, add --enable, or set learning.workers.admit to Invited. The training so far is kept.',
    );
  return workers;
}

function exposed(
  present: ModelWorkers,
  type: 'NodePort' | 'LoadBalancer',
  given: string | undefined,
  isEmbedded: boolean,
): ModelWorkers {
  const { address: _address, ...settings } = present;
  const same = present.service?.type === type ? present : undefined;
  const address = given ?? same?.address;
  const service = { ...same?.service, ...serviceOf(type, address), type };
  if (isEmbedded && type === 'LoadBalancer')
    throw usageError(
      'An embedded cluster has no load balancers.',
      'Leave out --expose. docs/guides/workers.md shows how other machines connect.',
    );
  if (type === 'NodePort' && (address === undefined || service.nodePort === undefined))
    throw usageError(
      '--expose NodePort needs the address of a node, with a port from 30000 to 32767.',
      'Add --address NODE:30404',
    );
  return { ...settings, service, ...defined({ address }) };
}

/** @throws CommandError */
export function checkAddress(address: string | undefined): void {
  if (address !== undefined && !(address.length <= 240 && HOST_PORT.test(address) && multiaddrsOf(address).length > 0))
    throw usageError(
      `"${address}" is not a host and a port.`,
      'Write --address fleet.example.org:30404, in lower case.',
    );
}
