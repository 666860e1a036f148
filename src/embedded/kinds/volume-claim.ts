import { compareQuantities, deepEqual } from '../../lib/base/index.ts';
import type { Cause } from '../cause.ts';
import { forbiddenChange, required, unsupported } from '../fields/schema/causes.ts';
import type { KubeObject } from '../json.ts';
import type { Column } from '../resource.ts';
import { AGE, as, NAME, text, wide } from './columns.ts';

export interface Claim extends KubeObject {
  readonly spec: {
    readonly accessModes?: readonly string[];
    readonly resources: { readonly requests?: Readonly<Record<string, string>> };
    readonly storageClassName?: string;
    readonly volumeAttributesClassName?: string;
    readonly volumeMode?: string;
    readonly volumeName?: string;
    readonly [field: string]: unknown;
  };
  readonly status?: {
    readonly phase?: string;
    readonly accessModes?: readonly string[];
    readonly capacity?: Readonly<Record<string, string>>;
  };
}

/** Access modes and their short names. */
const MODES: Readonly<Record<string, string>> = {
  ReadOnlyMany: 'ROX',
  ReadWriteMany: 'RWX',
  ReadWriteOnce: 'RWO',
  ReadWriteOncePod: 'RWOP',
};

export const setClaimDefaults = (object: KubeObject): KubeObject => ({
  ...object,
  status: { phase: 'Pending', ...as<Claim>(object).status },
});

export function validateClaim(object: KubeObject, before: KubeObject | undefined): readonly Cause[] {
  const { spec } = as<Claim>(object);
  const { accessModes = [], resources } = spec;
  const causes: Cause[] = [];
  if (accessModes.length === 0) causes.push(required('spec.accessModes', 'at least 1 access mode is required'));
  for (const mode of accessModes) {
    if (MODES[mode] === undefined) causes.push(unsupported('spec.accessModes', mode, Object.keys(MODES)));
  }
  if (resources.requests?.storage === undefined) causes.push(required('spec.resources[storage]'));
  return before === undefined ? causes : [...causes, ...changeCauses(as<Claim>(object), as<Claim>(before))];
}

/** Once a claim is bound, only its size may grow. */
function changeCauses({ spec }: Claim, { spec: before, status = {} }: Claim): readonly Cause[] {
  const causes: Cause[] = [];
  const isBound = status.phase === 'Bound';
  const fixed = ({ resources, volumeName, volumeAttributesClassName: _, ...rest }: Claim['spec']): unknown => ({
    ...rest,
    ...(isBound ? {} : { resources }),
    volumeName: before.volumeName === undefined ? undefined : volumeName,
  });
  if (!deepEqual(fixed(spec), fixed(before))) {
    const why =
      'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims';
    causes.push(forbiddenChange('spec', why));
  }
  const [size, was] = [spec.resources.requests?.storage, before.resources.requests?.storage];
  if (compareQuantities(size, was) < 0 && compareQuantities(size, status.capacity?.storage) <= 0) {
    causes.push(forbiddenChange('spec.resources.requests.storage', 'field can not be less than status.capacity'));
  }
  return causes;
}

/** A column that is empty until the claim is bound. */
const bound =
  (cell: (status: NonNullable<Claim['status']>) => string) =>
  ({ spec, status = {} }: Claim) =>
    (spec.volumeName ?? '') === '' ? '' : cell(status);

export const claimColumns: readonly Column[] = [
  NAME,
  text<Claim>('Status', 'Phase of the claim: Pending, Bound or Lost.', ({ metadata, status }) =>
    metadata.deletionTimestamp === undefined ? (status?.phase ?? '') : 'Terminating',
  ),
  text<Claim>('Volume', 'The volume that is bound to the claim.', ({ spec }) => spec.volumeName ?? ''),
  text(
    'Capacity',
    'Size of the volume.',
    bound(({ capacity }) => capacity?.storage ?? '0'),
  ),
  text(
    'Access Modes',
    'Access modes of the volume.',
    bound(({ accessModes = [] }) => accessModes.map((mode) => MODES[mode] ?? mode).join(',')),
  ),
  text<Claim>('StorageClass', 'Requested storage class.', ({ spec }) => spec.storageClassName ?? ''),
  text<Claim>(
    'VolumeAttributesClass',
    'Requested volume attributes class.',
    ({ spec }) => spec.volumeAttributesClassName ?? '<unset>',
  ),
  AGE,
  wide(text<Claim>('VolumeMode', 'Filesystem, or Block.', ({ spec }) => spec.volumeMode ?? '<unset>')),
];
