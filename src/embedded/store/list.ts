import type { Cause } from '../cause.ts';
import { forbiddenChange, unsupported } from '../fields/schema/causes.ts';
import type { KubeObject } from '../json.ts';
import type { ListOptions, Page } from '../objects.ts';
import type { Resource } from '../resource.ts';
import { badRequest, expired, invalid } from '../status-error.ts';
import { revisionOf, tooLarge } from './resource-version.ts';
import { fieldSelector, labelSelector } from './selectors.ts';
import type { State } from './state.ts';
import { conversionOf } from './stored-version.ts';
import { keyOfObject } from './table.ts';

const TOO_OLD =
  'The provided continue parameter is too old to display a consistent list result. ' +
  'You must start a new list without the continue parameter.';

/** Returns one page of a list. All pages show the state at the time of the first one. @throws StatusError */
export function list(state: State, resource: Resource, options: ListOptions): Page {
  checkOptions(options);
  const { table, fromStorage } = conversionOf(resource);
  const { limit = 0, namespace } = options;
  const rest = options.continue === undefined || options.continue === '' ? undefined : tokenOf(options.continue);
  const requested = revisionOf(options.resourceVersion);
  if (requested > state.revision) throw tooLarge(requested, state.revision);
  // With a limit, the resourceVersion has to match exactly, as in Kubernetes.
  const isExact = options.resourceVersionMatch === 'Exact' || (limit > 0 && options.resourceVersionMatch === undefined);
  const revision = rest?.revision ?? (requested > 0 && isExact ? requested : state.revision);
  const stored =
    revision === state.revision ? state.table(table).list(namespace) : state.listAt(table, revision, namespace);
  if (stored === undefined) {
    throw expired(rest === undefined ? `The resourceVersion for the provided list is too old.` : TOO_OLD);
  }
  const isSelective = Boolean(options.labelSelector) || Boolean(options.fieldSelector);
  let items: KubeObject[] = stored.map(fromStorage);
  if (isSelective) {
    const labels = labelSelector(options.labelSelector);
    const fields = fieldSelector(resource, options.fieldSelector);
    items = items.filter((object) => labels(object) && fields(object));
  }
  if (rest !== undefined) items = items.filter((object) => keyOfObject(object) > rest.after);
  const resourceVersion = String(revision);
  const last = limit > 0 && items.length > limit ? items[limit - 1] : undefined;
  if (last === undefined) return { items, resourceVersion };
  return {
    items: items.slice(0, limit),
    resourceVersion,
    continue: textOf({ revision, after: keyOfObject(last) }),
    ...(isSelective ? {} : { remainingItemCount: items.length - limit }),
  };
}

/** Content of the continue token. */
interface Token {
  readonly revision: number;
  /** Key of the last object on the previous page. */
  readonly after: string;
}

const textOf = ({ revision, after }: Token): string => Buffer.from(`${revision} ${after}`).toString('base64url');

function tokenOf(text: string): Token {
  const [, revision, after] = /^(\d{1,15}) (.+)$/.exec(Buffer.from(text, 'base64url').toString()) ?? [];
  if (revision === undefined || after === undefined)
    throw badRequest('invalid continue token: continue key is not valid');
  return { revision: Number(revision), after };
}

function checkOptions({
  resourceVersionMatch: match = '',
  resourceVersion = '',
  continue: token = '',
}: ListOptions): void {
  if (token !== '' && resourceVersion !== '' && resourceVersion !== '0') {
    throw badRequest('specifying resource version is not allowed when using continue');
  }
  if (match === '') return;
  const causes: Cause[] = [];
  const forbid = (why: string): void => void causes.push(forbiddenChange('resourceVersionMatch', why));
  if (resourceVersion === '') forbid('resourceVersionMatch is forbidden unless resourceVersion is provided');
  if (token !== '') forbid('resourceVersionMatch is forbidden when continue is provided');
  if (match !== 'Exact' && match !== 'NotOlderThan') {
    causes.push(unsupported('resourceVersionMatch', match, ['Exact', 'NotOlderThan', '']));
  }
  if (match === 'Exact' && resourceVersion === '0') {
    forbid('resourceVersionMatch "exact" is forbidden for resourceVersion "0"');
  }
  if (causes.length > 0) throw invalid({ group: 'meta.k8s.io', plural: '', kind: 'ListOptions' }, '', causes);
}
