/** The command of a training pod, and what a later run reads back from it. Pure. */
import type { ModelCode } from '../../../api/index.ts';
import type { CodeSource } from './source.ts';

/** On an embedded cluster, only Node reaches Services, so it relays the connection. */
const RELAY = ['murmur', 'code', 'relay', '--'];

/** Kubernetes would replace `$(NAME)` in a command. */
const escaped = (word: string): string => word.split('$').join('$$');
const unescaped = (word: string): string => word.split('$$').join('$');

export interface CommandOptions {
  /** The Python of this machine, on an embedded cluster. */
  readonly localPython: string | undefined;
  readonly scriptArguments: readonly string[];
  /** How many ranks of torchrun run the script. Default: as many as before. */
  readonly processes?: number | undefined;
  /** The code of the Model so far. */
  readonly before: ModelCode | undefined;
}

/** In an image, the command may have been edited, for example to use a launcher. It stays while the same file runs, unless `processes` is given. */
export function commandOf(source: CodeSource, options: CommandOptions): readonly string[] {
  const { localPython, scriptArguments, before, processes = earlierProcesses(source, before) } = options;
  const ranks = processes > 1 ? ['--processes', String(processes)] : [];
  const run = ['-m', 'murmuration', 'run', ...ranks, source.entry];
  if (localPython !== undefined) return [...RELAY, localPython, ...run, ...scriptArguments].map(escaped);
  const edited = options.processes === undefined ? splitCommand(source, before)?.start : undefined;
  const start = edited ?? ['python', ...run].map(escaped);
  return [...start, ...scriptArguments.map(escaped)];
}

/** The Python that has run the code on an embedded cluster. */
export function earlierPython(before: ModelCode | undefined): string | undefined {
  const { command = [] } = before ?? {};
  const python = RELAY.every((word, at) => command[at] === word) ? command[RELAY.length] : undefined;
  return python && unescaped(python);
}

/** How many ranks have run the same script so far. */
export function earlierProcesses(source: CodeSource, before: ModelCode | undefined): number {
  const [flag, count] = splitCommand(source, before)?.start.slice(-3) ?? [];
  return flag === '--processes' ? Number(count) : 1;
}

/** The arguments that the same script has got so far. */
export const earlierArguments = (source: CodeSource, before: ModelCode | undefined): readonly string[] =>
  splitCommand(source, before)?.rest.map(unescaped) ?? [];

/** The path under which a script of the same name has run so far. */
export function earlierEntry({ file }: CodeSource, before: ModelCode | undefined): string | undefined {
  if (before?.upload?.file !== file) return undefined;
  return before.command?.map(unescaped).find((word) => word === file || word.endsWith(`/${file}`));
}

/** Divides the command after the name of the script. Undefined if the Model has run another file. */
function splitCommand(
  source: CodeSource,
  before: ModelCode | undefined,
): { readonly start: readonly string[]; readonly rest: readonly string[] } | undefined {
  const { file, entry } = source;
  if (before?.command === undefined || before.upload?.file !== file) return undefined;
  const { command } = before;
  const at = command.indexOf(escaped(earlierEntry(source, before) ?? entry));
  if (at < 0) return { start: command, rest: [] };
  // An edited command may name the script in its image, by an absolute path.
  const script = command[at]?.startsWith('/') ? command.slice(at, at + 1) : [escaped(entry)];
  return { start: [...command.slice(0, at), ...script], rest: command.slice(at + 1) };
}
