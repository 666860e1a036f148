/** How a model writes calls: `trigger beforeName NAME afterName ARGUMENTS (between NAME afterName ARGUMENTS)* end`. */
export interface ToolFormat {
  /** Tells calls from text. Its first character occurs only once in it. */
  readonly trigger: string;
  /** Whether a call is plain JSON. It is then recognized only at the start of an answer. */
  readonly isBare: boolean;
  readonly beforeName: string;
  /** For a bare call: other triggers, each with what then comes before the name. */
  readonly otherTriggers?: Readonly<Record<string, string>>;
  /** Starts with a quotation mark. */
  readonly afterName: string;
  /** Longer than `end`. Absent if an answer has at most one call. */
  readonly between?: string;
  readonly end: string;
}

/** Of Hermes and Qwen. Models without a known format are asked to write this one. */
export const HERMES = {
  trigger: '<tool_call>',
  isBare: false,
  beforeName: '\n{"name": "',
  afterName: '", "arguments": ',
  between: '}\n</tool_call>\n<tool_call>\n{"name": "',
  end: '}\n</tool_call>',
} as const satisfies ToolFormat;

const MISTRAL: ToolFormat = {
  trigger: '[TOOL_CALLS]',
  isBare: false,
  beforeName: ' [{"name": "',
  afterName: '", "arguments": ',
  between: '}, {"name": "',
  end: '}]',
};

const MISTRAL_NEMO: ToolFormat = { ...MISTRAL, beforeName: '[{"name": "' };

const LLAMA_3: ToolFormat = {
  trigger: '{"name": "',
  isBare: true,
  beforeName: '',
  otherTriggers: { '{"type": "function"': ', "name": "', '<|python_tag|>': '{"name": "' },
  afterName: '", "parameters": ',
  end: '}',
};

export const TOOL_FORMATS: readonly ToolFormat[] = [HERMES, MISTRAL, MISTRAL_NEMO, LLAMA_3];

/** A first call, up to its arguments. */
export const startOfCall = ({ trigger, beforeName, afterName }: ToolFormat, name: string): string =>
  trigger + beforeName + name + afterName;

/** All triggers, each with what comes between it and the name. White space does not count in a bare one, and is left out. */
export const triggersOf = ({
  trigger,
  beforeName,
  otherTriggers,
}: ToolFormat): readonly (readonly [string, string])[] =>
  Object.entries({ [trigger]: beforeName, ...otherTriggers }).map(([one, after]) => [one.replaceAll(' ', ''), after]);

/** The calls of one answer; empty without any. */
export function callsText(
  format: ToolFormat,
  calls: readonly Readonly<Record<'name' | 'arguments', string>>[],
): string {
  const { trigger, beforeName, afterName, between, end } = format;
  const each = calls.map((call) => call.name + afterName + call.arguments);
  return each.length === 0 ? '' : trigger + beforeName + each.join(between) + end;
}
