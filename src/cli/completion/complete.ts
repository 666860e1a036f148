/** Computes the completions of a command line from the declared commands. Pure. */
import type { Command, Option } from 'commander';

/** A completion and its description. */
export interface Candidate {
  readonly word: string;
  readonly description?: string | undefined;
}

/** Resources whose names are offered as completions. */
export type ResourceKind = 'validators' | 'fleets' | 'models' | 'namespaces';

/** The completions of the last word. */
export interface Completion {
  readonly candidates: readonly Candidate[];
  readonly named: readonly ResourceKind[];
  /** Flags that were typed before, with their values, to find the cluster. */
  readonly flags: Readonly<Record<string, string>>;
}

/** The resources that an argument refers to, by the argument's name. */
const resourcesByArgument: Readonly<Record<string, readonly ResourceKind[]>> = {
  model: ['models'],
  validator: ['validators'],
  fleet: ['fleets'],
  names: ['validators', 'fleets', 'models'],
  name: ['validators'],
};

/**
 * @param program with all commands
 * @param typed words after the program's name; the last one is being typed, and can be empty
 */
export function complete(program: Command, typed: readonly string[]): Completion {
  // bash splits --output=json into three words.
  const words = typed.filter((word) => word !== '=');
  const last = typed.at(-1) === '=' ? '' : (words.at(-1) ?? '');
  const before = typed.at(-1) === '=' ? words : words.slice(0, -1);
  let command = program;
  let position = 0;
  let open: Option | undefined;
  const flags: Record<string, string> = {};
  for (const word of before) {
    if (open !== undefined) {
      flags[open.attributeName()] = word;
      open = undefined;
    } else if (word.startsWith('-')) {
      const option = command.options.find(({ long, short }) => word === long || word === short);
      open = option?.required === true ? option : undefined;
    } else {
      const child = position === 0 ? command.commands.find((one) => one.name() === word) : undefined;
      if (child === undefined) position += 1;
      else command = child;
    }
  }
  const from = (candidates: readonly Candidate[], named: readonly ResourceKind[] = []): Completion => ({
    candidates: candidates.filter(({ word }) => word.startsWith(last)),
    named,
    flags,
  });
  if (open !== undefined) {
    return from(
      (open.argChoices ?? []).map((word) => ({ word })),
      open.long === '--namespace' ? ['namespaces'] : [],
    );
  }
  if (last.startsWith('-')) {
    const shown = command.options.filter(({ hidden }) => !hidden);
    return from(shown.map(({ long, short, description }) => ({ word: long ?? short ?? '', description })));
  }
  const commands = command.createHelp().visibleCommands(command);
  if (commands.length > 0) {
    return from(commands.map((one) => ({ word: one.name(), description: one.description() })));
  }
  const all = command.registeredArguments;
  const argument = all[position] ?? (all.at(-1)?.variadic === true ? all.at(-1) : undefined);
  return from(
    (argument?.argChoices ?? []).map((word) => ({ word })),
    resourcesByArgument[argument?.name() ?? ''] ?? [],
  );
}
