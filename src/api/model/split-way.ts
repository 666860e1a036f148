/** The ways to choose held-out rows other than by their content, and what they exclude. See docs/adr/0114. */
import { has, type Rule } from '../rules.ts';
import { hasSource } from './data.ts';
import { type Circumstance, isTask, refuse } from './pretrained-rules.ts';

/** Whole groups, the newest rows, or the sets that the data come with. */
export type SplitWay =
  | { readonly kind: 'group' | 'time'; readonly column: string }
  | { readonly kind: 'given'; readonly column?: undefined };

interface SplitFields {
  readonly group?: string | undefined;
  readonly time?: string | undefined;
  readonly given?: boolean | undefined;
}

/** Undefined if rows are held out one by one, at random. */
export function splitWayOf({ group, time, given }: SplitFields = {}): SplitWay | undefined {
  if (group !== undefined) return { kind: 'group', column: group };
  if (time !== undefined) return { kind: 'time', column: time };
  return given === true ? { kind: 'given' } : undefined;
}

const [GROUP, TIME, GIVEN] = ['data.split.group', 'data.split.time', 'data.split.given'] as const;
const IS_GIVEN = `(${has(GIVEN)} && self.${GIVEN})`;
const withField = (path: string): Circumstance => ({ cel: has(path), words: `with ${path}` });

function refuseAll(when: Circumstance, then: string): readonly Rule[] {
  return [...refuse([GROUP, TIME], when, then), refuseGiven(when, then)];
}

function refuseGiven({ cel, words }: Circumstance, then: string): Rule {
  return { cel: `!${cel} || !${IS_GIVEN}`, says: `${GIVEN} cannot be used ${words}${then}`, at: `.${GIVEN}` };
}

export const splitRules: readonly Rule[] = [
  ...refuse([TIME], withField(GROUP), ': remove one of them.'),
  ...refuse([GROUP, TIME], { cel: IS_GIVEN, words: `with ${GIVEN}` }, ': remove one of them.'),
  ...refuseAll({ cel: isTask('generation'), words: 'with task: generation' }, ': remove it.'),
  ...refuseAll(withField('code'), ', which has its own model and rows: remove it.'),
  ...refuseAll(
    withField('data.users'),
    ', who could send rows that belong with the held-out ones: remove one of them.',
  ),
  ...refuse(
    [GROUP, TIME],
    withField('learning.privacy'),
    ', since one row could then decide whether many others are trained on: remove one of them.',
  ),
  ...refuse(
    [TIME],
    {
      cel: `(${has('data.partition')} && self.data.partition == 'own' && ${hasSource('self.data')})`,
      words: 'with both data.source and data.partition: own',
    },
    ', since own rows may be newer than the held-out ones: remove it, or remove data.source and set data.schema.',
  ),
  refuseGiven(withField('data.labels'), ', which has the labels of one file only: remove one of them.'),
  refuseGiven(
    {
      cel: `(${has('data.source.url')} && !self.data.source.url.matches('^http|[.](zip|tar|tgz|gz)$'))`,
      words: 'with a folder in a bucket or on a hub',
    },
    ', of which only the training files are read: name a zip or tar file.',
  ),
];
