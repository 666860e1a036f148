/**
 * The calls that a stage computes together: those of streams, and pieces of prompts in the order of arrival. The first is always taken.
 * @param most more would leave the other stages without work
 * @param budget tokens of prompts; at least those of the largest call
 */
export function stageBatch<T extends { readonly tokens: number }>(
  waiting: readonly T[],
  most: number,
  budget: number,
): readonly T[] {
  let promptTokens = 0;
  const fitting = waiting.filter(({ tokens }) => {
    if (tokens > 1) promptTokens += tokens;
    return tokens === 1 || promptTokens <= budget;
  });
  return fitting.slice(0, Math.max(1, Math.ceil(most)));
}
