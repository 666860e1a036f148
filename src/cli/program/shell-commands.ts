/** The commands for shell completion. */
import { Argument, type Command } from 'commander';
import { completionScripts, type Shell, shells } from '../completion/scripts.ts';
import { withExamples } from '../flags.ts';
import type { Io } from '../io.ts';

export function addCompletion(program: Command, io: Io): void {
  const completion = program
    .command('completion')
    .description('Print a script that lets a shell complete commands, flags and names of objects with Tab.')
    .addArgument(new Argument('<shell>', 'your shell').choices(shells));
  withExamples(completion, [
    ['eval "$(murmur completion bash)"', 'in ~/.bashrc; with zsh in ~/.zshrc'],
    ['murmur completion fish > ~/.config/fish/completions/murmur.fish', 'for fish'],
  ]).action((shell: Shell) => void io.out.write(completionScripts[shell]));
  program
    .command('__complete', { hidden: true })
    .argument('[words...]')
    .passThroughOptions()
    .allowUnknownOption()
    .helpOption(false)
    .action(async (words: readonly string[]) =>
      (await import('../commands/complete.ts')).printCompletion(program, words, io),
    );
}
