/** Reads and applies patterns in the format of .gitignore. Pure. */

/** Matches one item, or is `ANY`, which matches any number of them. */
type Step<Item> = ((item: Item) => boolean) | typeof ANY;
const ANY = 'any';

export interface IgnoreRule {
  /** The file that has the rule, for messages. */
  readonly source: string;
  /** `!pattern`: it takes back earlier rules. */
  readonly isNegated: boolean;
  readonly isForFolders: boolean;
  /** Number of names in the path of the folder that has the file. The pattern applies to the names after them. */
  readonly depth: number;
  readonly steps: readonly Step<string>[];
}

/** The rules of one file, in their order. */
export function parseIgnoreRules(text: string, source: string, depth: number): readonly IgnoreRule[] {
  return text
    .split('\n')
    .map((line) => line.replace(/^\uFEFF/, '').trimEnd())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const isNegated = line.startsWith('!');
      const isForFolders = line.endsWith('/');
      const pattern = line.slice(isNegated ? 1 : 0, isForFolders ? -1 : undefined);
      return { source, isNegated, isForFolders, depth, steps: pathSteps(pattern) };
    });
}

/** The rule that ignores a path, which is given as its names. The last rule that matches decides. */
export function ignoringRule(
  rules: readonly IgnoreRule[],
  names: readonly string[],
  isFolder: boolean,
): IgnoreRule | undefined {
  const rule = rules.findLast(
    ({ isForFolders, steps, depth }) => (isFolder || !isForFolders) && matches(steps, names.slice(depth)),
  );
  return rule?.isNegated === false ? rule : undefined;
}

function pathSteps(pattern: string): readonly Step<string>[] {
  // A pattern without a slash applies at any depth, and `data/**` names what is in `data`, but not that folder.
  const anchored = pattern.includes('/') ? pattern : `**/${pattern}`;
  const parts = (anchored.endsWith('/**') ? `${anchored}/*` : anchored).split('/').filter((part) => part !== '');
  return parts.map((part) => {
    if (part === '**') return ANY;
    const steps = nameSteps(part);
    return (name: string) => matches(steps, [...name]);
  });
}

function nameSteps(pattern: string): readonly Step<string>[] {
  const tokens = pattern.match(/\\.|\[[^\]]{1,255}\]|./gsu) ?? [];
  return tokens.map((token): Step<string> => {
    if (token === '*') return ANY;
    if (token === '?') return () => true;
    if (token.startsWith('[') && token.length > 1) return characterClass(token.slice(1, -1));
    const literal = token.startsWith('\\') ? token.slice(1) : token;
    return (character) => character === literal;
  });
}

/** `a-z_` or `!0-9`, without the brackets. */
function characterClass(text: string): (character: string) => boolean {
  const isNegated = /^[!^]/.test(text);
  const ranges = [...text.slice(isNegated ? 1 : 0).matchAll(/(.)(?:-(.))?/gsu)];
  return (character) => ranges.some(([, from = '', to = from]) => from <= character && character <= to) !== isNegated;
}

/** Only the last `ANY` is ever tried again, so that no pattern takes exponential time as a regular expression can. */
function matches<Item>(steps: readonly Step<Item>[], items: readonly Item[]): boolean {
  let [step, item] = [0, 0];
  let retry: { readonly step: number; item: number } | undefined;
  while (item < items.length) {
    const next = steps[step];
    if (next === ANY) {
      step += 1;
      retry = { step, item };
    } else if (next?.(items[item] as Item) === true) {
      step += 1;
      item += 1;
    } else if (retry !== undefined) {
      retry.item += 1;
      ({ step, item } = retry);
    } else return false;
  }
  return steps.slice(step).every((rest) => rest === ANY);
}
