import type { ToolFormat, triggersOf } from '../../../pretrained/index.ts';
import { textUnless, textUntil } from './free-text.ts';
import { JsonRules } from './json.ts';
import { type Alphabet, literal, Rules } from './rules.ts';
import type { GivenSchema } from './schema-reader.ts';

/** What an answer may be. */
export interface AnswerSpec {
  /** Of its text. Default: any text. */
  readonly json?: GivenSchema | undefined;
  readonly calls?: Calls | undefined;
  readonly thought?: Thought | undefined;
}

interface Calls {
  readonly format: ToolFormat;
  readonly triggers: ReturnType<typeof triggersOf>;
  readonly tools: readonly (GivenSchema & { readonly name: string })[];
  readonly isRequired: boolean;
  readonly isParallel: boolean;
}

/** A thought that may come before the answer. */
interface Thought extends Readonly<Record<'start' | 'end', string>> {
  /** Whether the prompt has begun it. */
  readonly isOpen: boolean;
}

/** The grammar of an answer, in EBNF. @throws SchemaError */
export function grammarOf({ json, calls, thought }: AnswerSpec, alphabet: Alphabet = 'bytes'): string {
  const rules = new Rules(alphabet);
  const texts = json === undefined ? [] : [new JsonRules(rules, json).root()];
  const answers = calls?.isRequired === true ? [] : texts;
  if (calls !== undefined) answers.push(withCalls(rules, calls, !calls.isRequired && json === undefined));
  // A space at the start is no part of the answer: see ByteStream.
  const plain = [...answers, ...answers.map((one) => `" " ${one}`)];
  rules.define('root', thought === undefined ? plain : withThought(rules, thought, plain));
  return rules.toString();
}

function withThought(rules: Rules, { start, end, isOpen }: Thought, answers: readonly string[]): readonly string[] {
  const space = rules.repeat([literal('\n'), literal(' ')], [0, 2]);
  const rest = textUntil(rules, { marker: end, after: `${space} ${rules.choice(answers)}`, mayEnd: false }).any;
  return isOpen ? [rest] : [...answers, `${space} ${literal(start)} ${rest}`];
}

function withCalls(rules: Rules, { format, triggers, tools, isParallel }: Calls, allowsText: boolean): string {
  const { trigger, isBare, beforeName, afterName, between, end } = format;
  const call = rules.choice(
    tools.map((tool) => `${literal(tool.name + afterName)} ${new JsonRules(rules, tool).root('object')}`),
  );
  const more = isParallel && between !== undefined ? `(${literal(between)} ${call})*` : '';
  const after = (lead: string): string => rules.choice([`${literal(lead)} ${call} ${more} ${literal(end)}`]);
  if (!allowsText) return `${literal(trigger)} ${after(beforeName)}`;
  if (isBare) return textUnless(rules, new Map(triggers.map(([one, lead]) => [one, after(lead)])));
  return textUntil(rules, { marker: trigger, after: after(beforeName), mayEnd: true }).trimmed;
}
