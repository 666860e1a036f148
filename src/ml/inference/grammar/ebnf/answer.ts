import type { ToolFormat } from '../../../pretrained/index.ts';
import { JsonRules } from './json.ts';
import { type Alphabet, byteClass, EMPTY, literal, type Range, Rules } from './rules.ts';
import type { GivenSchema } from './schema-reader.ts';

/** What an answer may be. */
export interface AnswerSpec {
  /** Of its text. Default: any text. */
  readonly json?: GivenSchema | undefined;
  readonly calls?: Calls | undefined;
}

interface Calls {
  readonly format: ToolFormat;
  readonly tools: readonly (GivenSchema & { readonly name: string })[];
  readonly isRequired: boolean;
  readonly isParallel: boolean;
}

/** The grammar of an answer, in EBNF. @throws SchemaError */
export function grammarOf({ json, calls }: AnswerSpec, alphabet: Alphabet = 'bytes'): string {
  const rules = new Rules(alphabet);
  const texts = json === undefined ? [] : [new JsonRules(rules, json).root()];
  const answers = calls?.isRequired === true ? [] : texts;
  if (calls !== undefined) {
    const { format, isRequired } = calls;
    const rest = afterTrigger(rules, calls);
    answers.push(
      isRequired || json !== undefined ? `${literal(format.trigger)} ${rest}` : textUntil(rules, format, rest),
    );
  }
  // A space at the start is no part of the answer: see ByteStream.
  rules.define('root', [...answers, ...answers.map((one) => `" " ${one}`)]);
  return rules.toString();
}

function afterTrigger(rules: Rules, { format, tools, isParallel }: Calls): string {
  const { beforeName, afterName, between, end } = format;
  const call = rules.choice(
    tools.map((tool) => `${literal(tool.name + afterName)} ${new JsonRules(rules, tool).root('object')}`),
  );
  const more = isParallel && between !== undefined ? `(${literal(between)} ${call})*` : '';
  return rules.choice([`${literal(beforeName)} ${call} ${more} ${literal(end)}`]);
}

/** Any text that does not start with a space. If it comes to the trigger, `calls` follows. Rule `t3` has read three bytes of that. */
function textUntil(rules: Rules, { trigger, isBare }: ToolFormat, calls: string): string {
  const start = trigger.charAt(0);
  const anyBut = rules.alphabet === 'bytes' ? anyByteBut : anyCodePointBut;
  const restart = `${literal(start)} t1`;
  const mismatch = (expected: string): readonly string[] =>
    isBare ? [`${anyBut(expected)} t0`] : [`${anyBut(start + expected)} t0`, restart];
  rules.define('t0', [EMPTY, ...mismatch('')]);
  for (let at = 1; at < trigger.length; at++)
    rules.define(`t${at}`, [EMPTY, `${literal(trigger.charAt(at))} t${at + 1}`, ...mismatch(trigger.charAt(at))]);
  rules.define(`t${trigger.length}`, [calls]);
  return rules.choice([EMPTY, restart, `${anyBut(`${start} `)} t0`]);
}

/** @param characters of ASCII */
function anyCodePointBut(characters: string): string {
  const excluded = byteClass(...[...Buffer.from(`\0${characters}`)].map((code): Range => [code, code]));
  return `[^${excluded.slice(1)}`;
}

function anyByteBut(characters: string): string {
  const ends = [...Buffer.from(characters).sort(), 256];
  const ranges = ends.map((end, at): Range => [(ends[at - 1] ?? -1) + 1, end - 1]);
  return byteClass(...ranges.filter(([first, last]) => first <= last));
}
