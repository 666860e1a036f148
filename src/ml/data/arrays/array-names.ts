/** Finds the arrays of records and labels in a file by their names. Pure. */
import { DataError } from '../errors.ts';
import { fromData, notData, type SafeText, safe } from '../safe-text.ts';

export interface Pair {
  readonly label: string;
  readonly features: string;
}

/** If there are several of these names, the first one in this list is used. */
const LABELS = ['y', 'labels', 'label', 'y_train', 'target'];
const FEATURES = ['x', 'X', 'features', 'images', 'data', 'x_train'];
/** Further usual names, in any letter case and without a prefix or suffix such as `train`. */
const MORE_LABELS = new Set(['y', 'labels', 'label', 'target', 'targets', 'class', 'classes']);
const MORE_FEATURES = new Set(['x', 'features', 'images', 'data', 'image', 'inputs', 'input', 'samples', 'records']);
/** Splits of a dataset, in order of preference for training. */
const PARTS = ['', 'train', 'val', 'test'] as const;
type Part = (typeof PARTS)[number];
const PART_NAMES: Readonly<Record<string, Part>> = {
  train: 'train',
  training: 'train',
  val: 'val',
  valid: 'val',
  validation: 'val',
  dev: 'val',
  test: 'test',
  testing: 'test',
};
const PREFIXED = /^(train|training|val|valid|validation|dev|test|testing)[-_. ]?(.+)$/;
const SUFFIXED = /^(.+?)[-_. ]?(train|training|val|valid|validation|dev|test|testing)$/;
/** The names that numpy.savez gives to arrays without one: records first, labels second. */
const UNNAMED = ['arr_0', 'arr_1'] as const;

/** Splits a name into its parts: x_train is `x` of `train`. */
function partsOf(name: string): { readonly base: string; readonly part: Part } {
  const folded = (name.split('/').at(-1) ?? '').toLowerCase();
  const [, before = '', after = ''] = PREFIXED.exec(folded) ?? [];
  if (before !== '') return { base: after, part: PART_NAMES[before] ?? '' };
  const [, base = folded, part = ''] = SUFFIXED.exec(folded) ?? [];
  return { base, part: PART_NAMES[part] ?? '' };
}

/**
 * @param names names of all arrays in the file
 * @param wanted name of the array of labels; `last`: one of the usual names
 * @throws DataError if the names are unusual or ambiguous
 */
export function pairOf(names: readonly string[], wanted: string, file: SafeText): Pair {
  const contents = safe`it has ${names.length === 0 ? 'no arrays' : fromData(names.slice(0, 8).join(', ').slice(0, 300))}`;
  const label = wanted === 'last' ? usualLabel(names) : wanted;
  if (label === undefined || !names.includes(label)) {
    const missing =
      wanted === 'last' ? 'no array with a usual name for labels, such as y' : safe`no array "${notData(wanted)}"`;
    throw new DataError(
      'DataMalformed',
      safe`${file} has ${missing}; ${contents}. Set data.label to the name of the array of labels.`,
    );
  }
  const features = featuresFor(
    label,
    names.filter((name) => name !== label),
  );
  if (features !== undefined) return { label, features };
  throw new DataError(
    'DataMalformed',
    safe`${file} has no array with a usual name for records, such as x; ${contents}. Save it with numpy.savez(file, x=..., y=...).`,
  );
}

/** The array of records in a file to predict. Those for testing are preferred. @throws DataError if the names are unusual */
export function recordsName(names: readonly string[], file: SafeText): string {
  const others = names.filter((name) => name !== UNNAMED[1] && !MORE_LABELS.has(partsOf(name).base));
  const found = featuresFor('y_test', others.length === 0 ? names : others);
  if (found !== undefined) return found;
  throw new DataError(
    'DataMalformed',
    safe`${file} has no array with a usual name for records, such as x. Save it with numpy.savez(file, x=...).`,
  );
}

/**
 * The array with the labels of these records: y_test for x_test.
 * @param trained the array of labels in the training data, which is preferred if it is of the same split
 */
export function labelsName(names: readonly string[], records: string, trained = ''): string | undefined {
  const same = names.filter((name) => name !== records && partsOf(name).part === partsOf(records).part);
  return same.includes(trained) ? trained : usualLabel(records === UNNAMED[0] ? names : same);
}

function usualLabel(names: readonly string[]): string | undefined {
  const usual = LABELS.find((name) => names.includes(name));
  if (usual !== undefined) return usual;
  const areUnnamed = names.length === UNNAMED.length && UNNAMED.every((name) => names.includes(name));
  return areUnnamed ? UNNAMED[1] : firstPart(names, MORE_LABELS);
}

function featuresFor(label: string, others: readonly string[]): string | undefined {
  const { part } = partsOf(label);
  const same = others.filter((name) => partsOf(name).part === part);
  // Records of the same split are preferred, since test labels do not belong to training records.
  const usual = FEATURES.find((name) => same.includes(name)) ?? firstPart(same, MORE_FEATURES);
  if (usual !== undefined) return usual;
  const elsewhere = FEATURES.find((name) => others.includes(name)) ?? firstPart(others, MORE_FEATURES);
  return elsewhere ?? (others.length === 1 ? others[0] : undefined);
}

/** The usual name in the first split that has one; undefined if that split has several. */
function firstPart(names: readonly string[], kind: ReadonlySet<string>): string | undefined {
  for (const part of PARTS) {
    const found = names.filter((name) => {
      const parsed = partsOf(name);
      return parsed.part === part && kind.has(parsed.base);
    });
    if (found.length > 0) return found.length === 1 ? found[0] : undefined;
  }
  return undefined;
}
