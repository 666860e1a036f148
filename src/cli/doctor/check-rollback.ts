/** What is in the way of going back to an earlier release. The table of fields in the API says it for Models. Pure. */
import {
  fieldAt,
  findCondition,
  HTTPS_PORT,
  isAfter,
  MODEL_CONDITIONS,
  type Model,
  type Network,
  REASONS,
  RELEASES,
  type Release,
  requiredAfter,
  setFieldsOf,
  type ValidatorNode,
} from '../../api/index.ts';
import type { Listed } from '../../client/cluster/list.ts';
import { usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import { type Finding, findingsOf } from './finding.ts';

/** The tables below begin after the first of these, and end with the release after the last. */
const TARGETS: readonly Release[] = ['0.4.0', '0.5.0'];

const REMOVE = 'Remove it.';
const UNMAP =
  'Convert the file, so that it needs no mapping, and then remove the field. Otherwise the file is refused, or read as it is.';
const BY_CID = 'Replace the number with its CID, which murmur versions -o wide lists.';
const UNQUEUE = 'Remove it. The pods are replaced, and then run outside of the quota.';
const RESUME = 'Remove it. To keep the fleet stopped, scale it to zero.';

/** For the fields without which a Model can go on. Any other takes the Model with it. */
const MODEL_FIXES: Readonly<Record<string, (value: unknown) => string | false>> = {
  suspend: () => REMOVE,
  backup: () => REMOVE,
  'code.nodeConfig': () => REMOVE,
  'data.minRows': () => REMOVE,
  'data.ownFiles.mapping': () =>
    'Convert the file, so that it needs no mapping, and send it with murmur own-data --no-mapping. Otherwise the file is refused, or read as it is.',
  'data.columnEncoding': (value) => value === 'basic' && REMOVE,
  'data.classLabels': (value) => value !== 'names' && REMOVE,
  'data.tokenization': () => REMOVE,
  'learning.explicit': () => 'Remove merge and fanout from it.',
  'learning.earlyStopping.explicit': () => REMOVE,
  'learning.clip': () => REMOVE,
  'learning.resumeFrom': () => REMOVE,
  'learning.workers.rollback': () => 'Remove it, once a version was certified after the last rollback.',
  'serving.gate': () => 'Remove it. If a version is held back, first pin the served one by its CID.',
  'serving.version': () => BY_CID,
};

/** A field of another kind than Model, and the release that brought it. */
type NewField = readonly [path: string, since: Release, fix: string];

const OF_VALIDATORS: readonly NewField[] = [
  ['queue', '0.5.0', UNQUEUE],
  ['runtimes', '0.5.0', REMOVE],
  ['data.mapping', '0.6.0', UNMAP],
];

export const NEW_FIELDS = {
  ValidatorNode: OF_VALIDATORS,
  ValidatorFleet: [
    ['suspend', '0.5.0', RESUME],
    ['sleep', '0.5.0', RESUME],
    ...OF_VALIDATORS.map(([path, ...rest]): NewField => [`template.spec.${path}`, ...rest]),
  ],
  Network: [
    ['collectSignatures', '0.6.0', 'Remove it, and exchange signatures as files.'],
    ['proxy', '0.6.0', 'Let the seats reach other owners without a proxy, and remove it.'],
  ],
} as const satisfies Readonly<Record<string, readonly NewField[]>>;

const { ok, warning, error } = findingsOf('rollback');

/** @throws CommandError unless the release can be checked */
export function rollbackTarget(given: string): Release {
  const release = TARGETS.find((one) => one === given.replace(/^v/, ''));
  if (release !== undefined) return release;
  throw usageError(printable(`--rollback cannot check ${given}.`), `Give one of: ${TARGETS.join(', ')}.`);
}

export function checkRollback(to: Release, listed: Required<Listed>, namespace: string): readonly Finding[] {
  const isOfFleet = ({ metadata }: ValidatorNode) =>
    metadata.ownerReferences?.some(({ kind }) => kind === 'ValidatorFleet') === true;
  const fields = (kind: keyof typeof NEW_FIELDS) => (object: Pick<Model, 'metadata'> & { readonly spec: object }) =>
    NEW_FIELDS[kind]
      .filter(([path, since]) => isAfter(since, to) && (fieldAt(object.spec, path) ?? false) !== false)
      .map(([path, , fix]) => error(`${kind} ${object.metadata.name} has ${path}, which ${to} does not know.`, fix));
  const findings = [
    ...listed.models.flatMap((model) => ofModel(model, to)),
    ...listed.fleets.flatMap(fields('ValidatorFleet')),
    ...listed.nodes.filter((node) => !isOfFleet(node)).flatMap(fields('ValidatorNode')),
    ...listed.nodes.flatMap((node) => ofUnsettled(node, to)),
    ...listed.networks.flatMap((network) => [...fields('Network')(network), ...ofAddresses(network, to)]),
    ...listed.shards
      .filter(({ spec }) => isAfter('0.5.0', to) && /^\d+$/.test(String(spec.versionCid)))
      .map(({ metadata }) =>
        error(`ModelShard ${metadata.name} has a number in versionCid, which ${to} cannot use.`, BY_CID),
      ),
  ];
  const pages = RELEASES.filter((one) => isAfter(one, to)).map((one) => `docs/upgrades/${one}.md`);
  return [
    ...(findings.length === 0 ? [ok(`No object in namespace ${namespace} is in the way of ${to}.`)] : findings),
    warning(
      'Files, scripts, Helm values and other namespaces were not checked.',
      `Read "Rolling back" in ${pages.reverse().join(' and ')}.`,
    ),
  ];
}

function ofModel(model: Model, to: Release): readonly Finding[] {
  const { name, namespace = 'default' } = model.metadata;
  const required = requiredAfter(to, model.spec);
  const newer = setFieldsOf(model.spec).filter(
    ({ at, field, value }) => required.includes(at) || (field && isAfter(field.since, to) && value !== false),
  );
  const isBelow = (at: string, parents: readonly string[]) => parents.some((parent) => at.startsWith(`${parent}.`));
  const refused = newer
    .filter(({ at }) => required.includes(at) && !isBelow(at, required))
    .map(({ at, field, value }) => ({ at, fix: MODEL_FIXES[field?.path ?? '']?.(value) ?? false }));
  const has = (paths: readonly string[]) => printable(`Model ${name} has ${paths.join(', ')}`);
  const fatal = refused.flatMap(({ at, fix }) => (fix === false ? at : []));
  if (fatal.length > 0) {
    const fix = `Download it, and delete it: murmur pull ${name} -n ${namespace} && kubectl delete mdl ${name} -n ${namespace}`;
    return [error(`${has(fatal)}, so ${to} cannot run it.`, fix)];
  }
  const paths = newer.map(({ at }) => at);
  const ignored = paths.filter((at) => !required.includes(at) && !isBelow(at, paths));
  const isHeldBack = isAfter('0.5.0', to) && findCondition(model, MODEL_CONDITIONS.Promoted)?.status === 'False';
  return [
    ...(isHeldBack
      ? [
          error(
            `Model ${name} holds back a version, with which ${to} would answer.`,
            'Pin the served version by its CID in serving.version.',
          ),
        ]
      : []),
    ...refused.map(({ at, fix }) => error(`${has([at])}, which ${to} cannot follow.`, fix || REMOVE)),
    ...ignored.map((at) => warning(`${has([at])}, which ${to} ignores.`, REMOVE)),
  ];
}

/** Earlier releases would let it go on without the validators that it waits for. */
function ofUnsettled({ metadata, status }: ValidatorNode, to: Release): readonly Finding[] {
  const waiting = status?.conditions?.find(
    ({ reason }) => reason === REASONS.WaitingForModel || reason === REASONS.FleetSuspended,
  );
  const state =
    metadata.deletionTimestamp === undefined ? waiting && `has the reason ${waiting.reason}` : 'is being deleted';
  if (state === undefined || !isAfter('0.6.0', to)) return [];
  return [
    error(
      `ValidatorNode ${metadata.name} ${state}, and ${to} would not wait for its data.`,
      'Wait until that has ended. If a fleet is suspended, resume it.',
    ),
  ];
}

function ofAddresses({ metadata, spec }: Network, to: Release): readonly Finding[] {
  if (!isAfter('0.6.0', to)) return [];
  const { seats = [], addresses = [] } = spec;
  const behindIngress = [
    ...seats.flatMap(({ address, service }) => (service?.type === 'ClusterIP' ? (address ?? []) : [])),
    ...[...seats.flatMap(({ address }) => address ?? []), ...addresses.flatMap((one) => one.addresses)].filter((one) =>
      one.endsWith(`:${HTTPS_PORT}`),
    ),
  ];
  return [...new Set(behindIngress)].map((address) =>
    error(
      `Network ${metadata.name} has the address ${address}, which is for an Ingress, but seats of ${to} use plain TCP.`,
      'Give that seat a Service of type LoadBalancer or NodePort, and use its address.',
    ),
  );
}
