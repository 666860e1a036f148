/** `context_management`, which some clients send unasked. No edit is made, so only those that would change nothing are accepted. Pure. */
import { z } from 'zod';
import { arrayOf } from '../openai/requests.ts';

const MAX_EDITS = 16;

const amount = <const Unit extends string>(...units: Unit[]) =>
  z.object({ type: z.enum(units), value: z.int().min(0) });

/** The defaults are those of Anthropic's API. */
const edit = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('clear_thinking_20251015'),
    keep: z
      .union([z.literal('all'), z.object({ type: z.literal('all') }), amount('thinking_turns')])
      .default({ type: 'thinking_turns', value: 1 }),
  }),
  z.object({
    type: z.literal('clear_tool_uses_20250919'),
    keep: amount('tool_uses').default({ type: 'tool_uses', value: 3 }),
    trigger: amount('input_tokens', 'tool_uses').default({ type: 'input_tokens', value: 100_000 }),
  }),
  z.object({ type: z.literal('compact_20260112'), trigger: amount('input_tokens').nullish() }),
]);
const COMPACTED_FROM_TOKENS = 150_000;

export const contextManagement = z.object({ edits: arrayOf(edit, 0, MAX_EDITS).default([]) });

/**
 * The type of the first edit that could change these turns.
 * @param bytes the size of the prompt as JSON. It stands in for the number of tokens, which is lower and not known yet
 */
export function firstEffectiveEdit(
  management: z.output<typeof contextManagement> | undefined,
  turns: readonly { readonly content: readonly { readonly type: string }[] }[],
  bytes: number,
): string | undefined {
  const thoughts = turns.filter(({ content }) => content.some(({ type }) => type === 'thinking')).length;
  const uses = turns.flatMap(({ content }) => content).filter(({ type }) => type === 'tool_use').length;
  return management?.edits.find((one) => {
    if (one.type === 'compact_20260112') return bytes > (one.trigger?.value ?? COMPACTED_FROM_TOKENS);
    if (one.type === 'clear_tool_uses_20250919')
      return uses > one.keep.value && (one.trigger.type === 'tool_uses' ? uses : bytes) > one.trigger.value;
    return one.keep !== 'all' && one.keep.type !== 'all' && thoughts > one.keep.value;
  })?.type;
}
