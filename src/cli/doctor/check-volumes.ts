/** Checks the storage classes that the volumes of validators use. Pure. */
import type { Listed } from '../../client/cluster/list.ts';
import type { Facts, StorageClass } from './facts.ts';
import { type Finding, findingsOf, whyUnknown } from './finding.ts';
import { specsOf } from './validator-specs.ts';

const isDefault = ({ metadata }: StorageClass): boolean =>
  metadata.annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true';

export function checkVolumes({ storageClasses, listed, isEmbedded }: Facts): readonly Finding[] {
  const { ok, error, warning, unknown } = findingsOf('storage');
  if (isEmbedded) return [ok('Embedded clusters keep volumes in folders.')];
  if ('unknown' in storageClasses) return [unknown(whyUnknown(storageClasses, 'storageclasses'))];
  const classes = storageClasses.value;
  const defaults = classes.filter(isDefault);
  const wanted = 'value' in listed ? namedClasses(listed.value) : new Set<string | undefined>();
  const findings: Finding[] = [];
  for (const name of wanted) {
    if (name === undefined || name === '' || classes.some(({ metadata }) => metadata.name === name)) continue;
    findings.push(
      error(
        `Validators ask for storage class ${name}, which does not exist.`,
        `Create it, or use one of: ${namesOf(classes)}.`,
      ),
    );
  }
  if (defaults.length === 0) {
    const fix = `Mark one as default: kubectl annotate storageclass NAME storageclass.kubernetes.io/is-default-class=true. Or name one in storage.storageClassName; there are: ${namesOf(classes)}.`;
    const message = 'No storage class is the default';
    // Validators that name a class do not need a default.
    const isNeeded = wanted.size === 0 || wanted.has(undefined);
    findings.push(
      isNeeded
        ? error(`${message}, so volumes of validators that name none stay pending.`, fix)
        : warning(`${message}. All present validators name one.`, fix),
    );
  }
  const used = classes.filter((one) => wanted.has(one.metadata.name) || isDefault(one));
  const fixed = used.filter(({ allowVolumeExpansion }) => allowVolumeExpansion !== true);
  if (fixed.length > 0) {
    findings.push(
      warning(
        `Volumes of storage class ${namesOf(fixed)} cannot grow.`,
        'If its driver can expand volumes, set allowVolumeExpansion: true. Otherwise choose storage.size large enough.',
      ),
    );
  }
  return findings.length > 0 ? findings : [ok(`Storage class ${namesOf(used)} is used, and its volumes can grow.`)];
}

/** Storage classes that validators name; undefined stands for the default. */
const namedClasses = (listed: Listed): ReadonlySet<string | undefined> =>
  new Set(specsOf(listed).map(({ spec }) => spec.storage.storageClassName));

const namesOf = (classes: readonly StorageClass[]): string =>
  classes.map(({ metadata }) => metadata.name).join(', ') || 'none';
