/**
 * The RBAC permissions that commands need in the namespace of a fleet. `murmur doctor` checks them, and `npm run chart` writes the
 * chart's role for training from them. test/scenario/permissions.long.test.ts runs the commands with these permissions and no others.
 */
import { GROUP } from '../../api/index.ts';

type Verb = 'get' | 'list' | 'watch' | 'create' | 'patch' | 'delete';

/** For example `get pods/log`, or `list models.murmuration.dev`. */
export type Permission = `${Verb} ${string}`;

type Table = Readonly<Record<string, readonly Permission[]>>;

const ours = (verb: Verb, ...plurals: readonly string[]): readonly Permission[] =>
  plurals.map((plural) => `${verb} ${plural}.${GROUP}` as const);

const FLEET_KINDS = ['validatorfleets', 'validatornodes', 'models', 'modelshards'];
const LIST = ours('list', ...FLEET_KINDS);
const STATUS = [...LIST, ...ours('list', 'networks')];
/** A sleeping fleet is woken by an annotation of its Model, so that takes these too. */
const CHANGE_MODEL = [...ours('get', 'models'), ...ours('patch', 'models')];
/** Data and weights always take this way. */
const FORWARD = ['get pods/portforward', 'create pods/portforward'] as const;
/** A port forward replaces the proxy where the control plane cannot reach pods. */
const ASK = ['get pods/proxy', ...FORWARD] as const;
const INFER = [...LIST, ...CHANGE_MODEL, ...ASK, 'create pods/proxy'] as const;
const LOGS = ['list pods', 'get pods/log'] as const;

/** The commands of those who train Models on a fleet that somebody else runs. */
export const TRAINING_COMMANDS = {
  status: STATUS,
  top: STATUS,
  ui: [
    ...STATUS,
    ...ASK,
    'create pods/proxy',
    ...ours('get', 'models'),
    ...ours('watch', ...FLEET_KINDS, 'networks'),
    'list events',
    'watch events',
  ],
  logs: [...ours('list', 'validatornodes', 'models'), ...LOGS],
  peers: [...ours('list', 'validatornodes'), ...ASK],
  // It deletes a new Model that cannot be trained, and shows the traceback of code that fails.
  train: [...STATUS, ...CHANGE_MODEL, ...ours('create', 'models'), ...ours('delete', 'models'), ...ASK, ...LOGS],
  'own-data': [...LIST, ...CHANGE_MODEL, ...FORWARD],
  predict: INFER,
  evaluate: INFER,
  embed: INFER,
  chat: INFER,
  plot: [...LIST, ...ASK],
  search: [...LIST, ...ASK],
  // The charter is in a ConfigMap, and the pod of a validator names the authority that signs it.
  pull: [...LIST, ...CHANGE_MODEL, ...ASK, 'get configmaps', 'get pods'],
  versions: ours('list', 'models'),
  rollback: [...ours('list', 'models', 'validatornodes'), ...CHANGE_MODEL],
  promote: [...ours('list', 'models', 'validatornodes'), ...CHANGE_MODEL],
} satisfies Table;

/** With the commands of those who run fleets. */
export const COMMANDS = {
  ...TRAINING_COMMANDS,
  drain: [...ours('list', 'validatornodes'), ...ours('patch', 'validatornodes')],
  upgrade: [...ours('list', 'validatorfleets'), ...ours('patch', 'validatorfleets')],
} satisfies Table;

/** All that these commands need, each permission once. */
export const permissionsOf = (commands: Table): readonly Permission[] => [...new Set(Object.values(commands).flat())];

/** The parts of a permission as a role has them: `resource` includes the subresource, and the core group is empty. */
export function partsOf(permission: Permission): Readonly<Record<'verb' | 'resource' | 'group', string>> {
  const [verb = '', name = ''] = permission.split(' ');
  const [resource = '', ...group] = name.split('.');
  return { verb, resource, group: group.join('.') };
}
