/** What `train` does about each field that an older cluster does not know: it goes on without it and says so, or it refuses. */
import { type Model, REASONS } from '../../api/index.ts';
import { CommandError, failed, usageError } from '../../client/errors.ts';
import type { Io } from '../io.ts';
import { noGateNote } from './gate.ts';
import { heldOutText, wayOfFlags } from './held-out.ts';
import { type FileInspection, type InspectFlags, inspectFile } from './inspect.ts';
import { type UnknownField, whoHas } from './older-cluster.ts';

/** What a new Model is made from. */
export interface Draft {
  readonly found: FileInspection;
  readonly flags: InspectFlags & { readonly gate?: boolean };
}

interface Fallback {
  /** The flags that give a Model without the field. */
  readonly flags: Partial<Draft['flags']>;
  /** Whether these change how the file is read. */
  readonly readsAgain?: true;
  readonly note: string;
}

type Rule = (field: UnknownField, draft: Draft) => Fallback | CommandError;

const UPGRADE = 'Upgrade the operator and the validators';

const upgradeFor = ({ validator }: UnknownField): string =>
  validator === undefined ? 'Upgrade the CRDs, the operator and the validators.' : `${UPGRADE}.`;

/** Random rows would give other metrics, so they never take the place of another split. */
const refuseSplit: Rule = (field, { found: { splitWay }, flags }) => {
  const flag = splitWay?.kind === 'given' ? '--test-file' : `--${splitWay?.kind}`;
  const otherwise =
    wayOfFlags(flags) === undefined
      ? `add ${splitWay?.kind === 'given' ? '--no-given-sets' : '--no-find-groups'}`
      : `leave out ${flag}`;
  return failed(
    `${field.validator ?? whoHas(field, `no ${field.path}`)}, so the Model cannot hold out ${heldOutText(splitWay)}.`,
    `${upgradeFor(field)} To hold out random rows instead, ${otherwise}.`,
  );
};

const useBasicEncoding: Rule = (field, { flags }) => {
  const why = whoHas(field, 'only the basic encoding of columns');
  const isStored = field.validator === undefined;
  if (flags.words !== undefined) return usageError(`${why}.`, `${upgradeFor(field)} Or leave out --words.`);
  if (flags.columnEncoding === 'extended' && !isStored)
    return usageError(`${why}.`, 'Upgrade the validators, or leave out --column-encoding.');
  const advice = isStored ? ' If the file is refused, train a new Model with --column-encoding basic.' : '';
  return {
    flags: { columnEncoding: 'basic' },
    readsAgain: true,
    note: `${why}: empty cells are filled, a date is one number, and codes cannot be used.${advice}`,
  };
};

/** The basic encoding has no words, so this is reached only if the CRDs have dropped them. The text would then be refused. */
const refuseWords: Rule = (field) =>
  failed(
    `${whoHas(field, `no ${field.path}`)}, so the Model cannot use a text beside other columns.`,
    `${upgradeFor(field)} Or train a new Model with --column-encoding basic.`,
  );

const useClassNumbers: Rule = (field) => ({
  flags: { classLabels: 'numbers' },
  readsAgain: true,
  note: `${whoHas(field, `no ${field.path}`)}: the classes are numbers, and not their names.`,
});

/** By the path of the field, in the order in which they are applied. */
const RULES: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ['data.split.group', refuseSplit],
  ['data.split.time', refuseSplit],
  ['data.split.given', refuseSplit],
  ['serving.gate', (field) => ({ flags: { gate: false }, note: noGateNote(field) })],
  ['data.columnEncoding', useBasicEncoding],
  ['data.words', refuseWords],
  ['data.classLabels', useClassNumbers],
]);

/** For a field without a rule. */
const refusal = (field: UnknownField): CommandError =>
  failed(`${whoHas(field, `no ${field.path}`)}, but the Model needs it.`, upgradeFor(field));

/** @throws CommandError */
function fallbackFor(rule: Rule, field: UnknownField, draft: Draft): Fallback {
  const outcome = rule(field, draft);
  if (outcome instanceof CommandError) throw outcome;
  return outcome;
}

/**
 * Changes a draft until the validators take its Model. Call it before anything is written.
 * @param refusedIn the fields of a draft's Model that they would refuse
 * @throws CommandError if the Model cannot do without such a field
 */
export async function fitToValidators(
  wanted: Draft,
  refusedIn: (draft: Draft) => readonly UnknownField[],
  io: Io,
): Promise<Draft & { readonly notes: readonly string[] }> {
  let draft = wanted;
  const notes: string[] = [];
  for (const [path, rule] of RULES) {
    const field = refusedIn(draft).find((one) => one.path === path);
    if (field === undefined) continue;
    const fallback = fallbackFor(rule, field, draft);
    const flags = { ...draft.flags, ...fallback.flags };
    const found = fallback.readsAgain ? await inspectFile(flags, io) : draft.found;
    const known = draft.found.notes;
    notes.push(fallback.note, ...found.notes.filter((note) => !known.includes(note)));
    draft = { found, flags };
  }
  const [other] = refusedIn(draft);
  if (other !== undefined) throw refusal(other);
  return { ...draft, notes };
}

/** Says what a stored Model lacks. @throws CommandError if it cannot do without one of these fields */
export function notesOnDropped(dropped: readonly UnknownField[], draft: Draft): readonly string[] {
  const other = dropped.find(({ path }) => !RULES.has(path));
  if (other !== undefined) throw refusal(other);
  return [...RULES].flatMap(([path, rule]) =>
    dropped.filter((field) => field.path === path).map((field) => fallbackFor(rule, field, draft).note),
  );
}

/** Validators whose tags did not show their release refuse a Model in its status. Undefined unless they name a field with a rule. */
export function refusalIn({ status }: Model): { readonly message: string; readonly fix: string } | undefined {
  for (const { reason, message } of status?.conditions ?? []) {
    const rule = [...RULES].find(([path]) => message.includes(path))?.[1];
    if (reason !== REASONS.ValidatorsOutdated || rule === undefined) continue;
    const otherwise = rule === refuseSplit ? '' : ', or train a new Model with --no-gate --column-encoding basic';
    return { message, fix: `${UPGRADE}${otherwise}.` };
  }
  return undefined;
}
