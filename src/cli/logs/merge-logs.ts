/** Merges the logs of several validators into one, by time. */
import type { LogLine } from './read-lines.ts';

/** A log that is read once. */
export interface Source<Name> {
  readonly name: Name;
  readonly lines: AsyncIterator<LogLine>;
}

/** A line with the name of the log that it comes from. */
export interface NamedLine<Name> extends LogLine {
  readonly name: Name;
}

/**
 * All lines, the oldest first. Lines of one log keep their order. Holds one line of each log in memory.
 * @param onFailure called for a log that cannot be read, or not to its end; the others continue
 */
export async function* mergeLogs<Name>(
  sources: readonly Source<Name>[],
  onFailure: (name: Name, error: unknown) => void,
): AsyncGenerator<NamedLine<Name>, void> {
  const next = async ({ name, lines }: Source<Name>): Promise<LogLine | undefined> => {
    try {
      const { done, value } = await lines.next();
      return done === true ? undefined : value;
    } catch (error) {
      onFailure(name, error);
      return undefined;
    }
  };
  const heads = await Promise.all(sources.map(async (source) => ({ source, line: await next(source) })));
  for (;;) {
    let first: (typeof heads)[number] | undefined;
    for (const head of heads) {
      if (head.line !== undefined && (first?.line === undefined || head.line.at < first.line.at)) first = head;
    }
    if (first?.line === undefined) return;
    yield { ...first.line, name: first.source.name };
    first.line = await next(first.source);
  }
}
