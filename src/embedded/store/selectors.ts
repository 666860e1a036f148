import type { KubeObject } from '../json.ts';
import type { Resource } from '../resource.ts';
import { badRequest } from '../status-error.ts';

export type Matches = (object: KubeObject) => boolean;

const EVERYTHING: Matches = () => true;

type Labels = Readonly<Record<string, string>>;

const NAME = '[A-Za-z0-9](?:[-A-Za-z0-9_./]*[A-Za-z0-9])?';
const SET = new RegExp(String.raw`^(${NAME})\s+(in|notin)\s*\(([^()]*)\)$`);
const COMPARED = new RegExp(String.raw`^(${NAME})\s*(==|=|!=|>|<)\s*([-A-Za-z0-9_.]*)$`);
const PRESENT = new RegExp(String.raw`^(!?)\s*(${NAME})$`);

/** Parses a label selector such as `app=a,tier in (x, y),!old`. @throws StatusError */
export function labelSelector(text: string | undefined): Matches {
  if (text === undefined || text.trim() === '') return EVERYTHING;
  // Split at commas, except inside parentheses.
  const tests = [...`,${text}`.matchAll(/,((?:[^,(]|\([^)]*\)?)*)/g)].map(([, part = '']) =>
    requirement(part.trim(), text),
  );
  return ({ metadata: { labels = {} } }) => tests.every((test) => test(labels));
}

function requirement(part: string, whole: string): (labels: Labels) => boolean {
  const set = SET.exec(part);
  if (set !== null) {
    const [, label = '', operator, list = ''] = set;
    const values = list.split(',').map((value) => value.trim());
    return ({ [label]: value }) => (value !== undefined && values.includes(value)) === (operator === 'in');
  }
  const compared = COMPARED.exec(part);
  if (compared !== null) {
    const [, label = '', operator, wanted = ''] = compared;
    if (operator === '!=') return ({ [label]: value }) => value !== wanted;
    if (operator === '>') return ({ [label]: value }) => value !== undefined && Number(value) > Number(wanted);
    if (operator === '<') return ({ [label]: value }) => value !== undefined && Number(value) < Number(wanted);
    return ({ [label]: value }) => value === wanted;
  }
  const present = PRESENT.exec(part);
  if (present === null) {
    throw badRequest(`unable to parse requirement: found '${part}' in the label selector "${whole}"`);
  }
  const [, not, label = ''] = present;
  return ({ [label]: value }) => (value === undefined) === (not === '!');
}

const ALWAYS_SELECTABLE = ['metadata.name', 'metadata.namespace'];

/** Parses a field selector such as `metadata.name=a,status.phase!=Running`. @throws StatusError */
export function fieldSelector(resource: Resource, text: string | undefined): Matches {
  if (text === undefined || text.trim() === '') return EVERYTHING;
  const tests = text.split(/(?<!\\),/).map((part): Matches => {
    const parsed = /^([^=!]+)(==|=|!=)(.*)$/s.exec(part.trim());
    if (parsed === null) throw badRequest(`invalid selector: '${text}'; can't understand '${part}'`);
    const [, path = '', operator, escaped = ''] = parsed;
    if (!ALWAYS_SELECTABLE.includes(path) && resource.selectable?.includes(path) !== true) {
      const known = ALWAYS_SELECTABLE.map((one) => `"${one}"`).join(', ');
      throw badRequest(
        resource.selectable === undefined
          ? `"${path}" is not a known field selector: only ${known}`
          : `field label not supported: ${path}`,
      );
    }
    const wanted = escaped.replace(/\\([\\,=])/g, '$1');
    const steps = path.split('.');
    return (object) => (textAt(object, steps) === wanted) === (operator !== '!=');
  });
  return (object) => tests.every((test) => test(object));
}

/** The text of a field for comparison, empty if the field is missing. */
function textAt(object: unknown, steps: readonly string[]): string {
  let at = object;
  for (const step of steps) {
    at = typeof at === 'object' && at !== null ? (at as Readonly<Record<string, unknown>>)[step] : undefined;
  }
  return at === undefined || at === null ? '' : String(at);
}
