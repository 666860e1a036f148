/** Checks the version of Kubernetes, the CRDs and the operator. Pure. */

import { absenceOf, customResourceDefinition, KINDS, type KindName, VERSION } from '../../api/index.ts';
import { duration } from '../../client/numbers.ts';
import type { Lease, Pod } from '../../lib/kube/index.ts';
import { isPodReady } from '../pod/ready.ts';
import type { Facts } from './facts.ts';
import { type Finding, findingsOf, whyUnknown } from './finding.ts';

/** Oldest supported Kubernetes, the same as in the chart. */
const MIN_MINOR_VERSION = 29;
/** A lease is renewed every few seconds. An older one has no working holder. */
const LEASE_DURATION_MS = 60_000;
const upgrade = 'Upgrade the installation, which upgrades the kinds too: docs/operations/install.md, "Upgrade".';

export function checkVersion({ version, server }: Facts): readonly Finding[] {
  const { ok, error, unknown } = findingsOf('cluster');
  const [, major, minor] = /^v?(\d+)\.(\d+)/.exec(version) ?? [];
  if (minor === undefined) return [unknown(`${server} answers, with the unknown version "${version}".`)];
  return Number(major) === 1 && Number(minor) < MIN_MINOR_VERSION
    ? [
        error(
          `Kubernetes ${version} is too old: Murmuration needs 1.${MIN_MINOR_VERSION} or later.`,
          'Upgrade the cluster, or choose another --context.',
        ),
      ]
    : [ok(`Kubernetes ${version} answers at ${server}.`)];
}

/** Warns administrators if neither the admission policy nor the operator guards Secrets. The embedded cluster has no roles, so it needs neither. */
export function checkAdmission({ admission, operators, isEmbedded }: Facts): readonly Finding[] {
  const isMissing = 'value' in admission ? admission.value.length === 0 : admission.unknown === 'NotServed';
  if (isEmbedded || !isMissing) return [];
  const pods = 'value' in operators ? operators.value : [];
  const refuses = ({ spec }: Pod): boolean =>
    spec?.containers.some(({ args }) => args?.includes('--refuse-token-secrets')) === true;
  if (pods.length > 0 && pods.every(refuses))
    return [
      findingsOf('admission').ok(
        'The operator sends no Secret that a Model names. Without an admission policy, the authors of fleets and Networks can use all Secrets of their namespace.',
      ),
    ];
  return [
    findingsOf('admission').warning(
      'No admission policy was found. Without it, everyone who may write Models or fleets can get at the Secrets of their namespace.',
      'Install it, on Kubernetes 1.30 or later, or set the Helm value refuseTokenSecrets: docs/operations/security.md, "Secrets in specs".',
    ),
  ];
}

/** Checks that the CRDs exist and have all fields that this release knows. */
export function checkKinds({ definitions }: Facts): readonly Finding[] {
  const { ok, error, warning, unknown } = findingsOf('kinds');
  if ('unknown' in definitions) return [unknown(whyUnknown(definitions, 'customresourcedefinitions'))];
  const names = Object.keys(KINDS) as readonly KindName[];
  const found = names.map((name) => {
    const wanted = customResourceDefinition(name);
    const definition = definitions.value.find(({ metadata }) => metadata.name === wanted.metadata.name);
    const served = definition?.spec.versions.find((version) => version.name === VERSION && version.served);
    const [own] = wanted.spec.versions;
    const missing =
      served === undefined ? [] : missingFields(own?.schema.openAPIV3Schema, served.schema?.openAPIV3Schema);
    return { name, isServed: served !== undefined, missing };
  });
  const absent = found.filter(({ isServed }) => !isServed).map(({ name }) => name);
  if (absent.length > 0) {
    return [
      error(
        `Not installed: ${absent.join(', ')}.`,
        absent.length === names.length ? 'Install the operator: `murmur up`, or docs/operations/install.md.' : upgrade,
      ),
    ];
  }
  const fields = found.flatMap(({ name, missing }) => missing.map((field) => `${name} ${field}`));
  if (fields.length === 0) return [ok(`All ${names.length} kinds are installed and current.`)];
  const more = fields.length > 5 ? `, and ${fields.length - 5} more` : '';
  return [warning(`The kinds are older than this program. Missing: ${fields.slice(0, 5).join(', ')}${more}.`, upgrade)];
}

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

/** Paths of fields that `wanted` has and `present` does not, such as `spec.backend`. For a missing object, only its own path is listed. */
function missingFields(wanted: Schema = {}, present: Schema = {}, path = ''): readonly string[] {
  const inItems = wanted.items === undefined ? [] : missingFields(wanted.items, present.items, `${path}[]`);
  const inside = Object.entries(wanted.properties ?? {}).flatMap(([name, field]) => {
    const at = path === '' ? name : `${path}.${name}`;
    const other = present.properties?.[name];
    return other === undefined ? [at] : missingFields(field, other, at);
  });
  return [...inItems, ...inside];
}

/** The pods and the lease tell why the operator is away. Only the statuses tell that it is, to everybody, and also if it hangs. */
export function checkOperator(facts: Facts): readonly Finding[] {
  const { listed, networks, serverNow } = facts;
  const { models = [], fleets = [], nodes = [] } = 'value' in listed ? listed.value : {};
  const absence = absenceOf(
    [...models, ...fleets, ...nodes, ...('value' in networks ? networks.value : [])],
    serverNow,
  );
  const findings = checkOperatorPods(facts);
  if (absence === undefined || findings.some(({ level }) => level === 'error')) return findings;
  return [
    findingsOf('operator').error(
      `The operator has not updated the statuses of this namespace for ${duration(absence.age)}, so what follows about them may be wrong.`,
      'Read its log, or ask an administrator to: kubectl logs -A --prefix -l app.kubernetes.io/component=operator',
    ),
    ...findings.filter(({ level }) => level !== 'ok'),
  ];
}

function checkOperatorPods(facts: Facts): readonly Finding[] {
  const { operators, release, namespace } = facts;
  const { error, warning, unknown } = findingsOf('operator');
  if ('unknown' in operators) return [unknown('You may not list pods in the namespace of the operator.')];
  const [first, ...others] = operators.value;
  if (first === undefined) {
    return [
      error(
        'No operator is installed, so fleets are not reconciled.',
        'Install it: `murmur up`, or docs/operations/install.md.',
      ),
    ];
  }
  const place = `-n ${first.metadata.namespace}`;
  const ready = [first, ...others].filter(isPodReady);
  if (ready.length === 0) {
    return [
      error(
        `No operator pod is ready (${nameOf(first)}).`,
        `See why: kubectl describe pod ${first.metadata.name} ${place}; kubectl logs ${first.metadata.name} ${place}`,
      ),
    ];
  }
  const watched = watchedBy(first);
  if (watched !== undefined && !watched.includes(namespace)) {
    return [
      error(
        `The operator does not manage namespace ${namespace}, only ${watched.join(', ')}.`,
        `Add it to watchNamespaces of the chart, or choose another --namespace.`,
      ),
    ];
  }
  const running = releaseOf(first);
  const leader = leaderOf(facts, ready);
  if (running === undefined || running === release) return [leader];
  return [
    leader,
    warning(
      `The operator is release ${running}, this program ${release}.`,
      'Upgrade the older one: docs/operations/install.md, "Upgrade".',
    ),
  ];
}

function leaderOf({ leases, serverNow }: Facts, ready: readonly Pod[]): Finding {
  const { ok, error, unknown } = findingsOf('operator');
  if ('unknown' in leases) return unknown(`${ready.length} ready, but you may not see which one leads.`);
  const lease = leases.value.find((one) => isHeld(one, serverNow));
  const leader = ready.find(({ metadata }) => lease?.spec?.holderIdentity?.startsWith(metadata.name));
  if (leader !== undefined) return ok(`${nameOf(leader)} is ready and leads.`);
  return error(
    'Operators run, but none that is ready leads, so nothing is reconciled.',
    'Wait a minute. Then see why: kubectl logs -A --prefix -l app.kubernetes.io/component=operator',
  );
}

const nameOf = ({ metadata }: Pod): string => `${metadata.namespace}/${metadata.name}`;

const isHeld = ({ spec }: Lease, now: number): boolean =>
  (spec?.holderIdentity ?? '') !== '' && now - Date.parse(String(spec?.renewTime)) < LEASE_DURATION_MS;

const argsOf = ({ spec }: Pod): readonly string[] => spec?.containers.flatMap(({ args }) => args ?? []) ?? [];

/** Namespaces that the operator manages, undefined for all. */
function watchedBy(pod: Pod): readonly string[] | undefined {
  const flag = argsOf(pod).find((arg) => arg.startsWith('--watch-namespaces='));
  const names = flag
    ?.slice(flag.indexOf('=') + 1)
    .split(',')
    .filter((name) => name !== '');
  return names?.length === 0 ? undefined : names;
}

/** The release in the tag of its image, undefined for tags of another form. */
function releaseOf({ spec }: Pod): string | undefined {
  const image = spec?.containers.find(({ name }) => name === 'operator')?.image;
  return /:v?(\d+\.\d+\.\d+)(-[0-9a-f]+)?$/.exec(image ?? '')?.[1];
}
