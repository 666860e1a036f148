/** `murmur help`, and the usage hints of all commands. */
import { type Command, Option } from 'commander';
import { withExamples } from '../flags.ts';

/** `murmur help user join` is `murmur user join --help`. */
export function addHelp(program: Command): void {
  const help = program
    .command('help')
    .description('Show the help of a command.')
    .argument('[command...]', 'the command, such as: user join');
  withExamples(help, [
    ['murmur help', 'all commands'],
    ['murmur help user join', 'the same as `murmur user join --help`'],
  ]).action((words: readonly string[]) => {
    let shown = program;
    for (const word of words) {
      const next = shown.commands.find((command) => command.name() === word);
      if (next === undefined) return shown.error(`error: unknown command '${words.join(' ')}'`);
      shown = next;
    }
    return shown.help();
  });
}

/** After a usage error, names the command's --help. */
export function pointToHelp(command: Command, name: string): void {
  command.showHelpAfterError(`Fix: see ${name} --help`);
  for (const child of command.commands) pointToHelp(child, `${name} ${child.name()}`);
}

/** Accepts `--debug` after a command too. */
export function debugAnywhere(command: Command): void {
  for (const child of command.commands) {
    if (child.commands.length === 0) child.addOption(new Option('--debug').hideHelp());
    debugAnywhere(child);
  }
}
