/** Accepts -n, --kubeconfig and --context anywhere on the command line, as kubectl does. */
import { type Command, Option } from 'commander';

const flags = [
  ['-n, --namespace <name>', 'namespace'],
  ['--kubeconfig <file>', 'kubeconfig'],
  ['--context <name>', 'context'],
] as const;

/** Commands that run in pods, whose flags are their own. */
const inPods: ReadonlySet<string> = new Set([
  'operator',
  'validator',
  'signer',
  'code',
  'check-gpu',
  'cluster',
  '__complete',
]);

/**
 * Accepts the flags before a command, as in `murmur -n vision status`, and passes them on to it. Commands that need no cluster
 * accept and ignore them.
 */
export function clusterFlagsAnywhere(program: Command): void {
  acceptIn(program);
  program.hook('preAction', (_program, action) => {
    for (const [, name] of flags) {
      for (let parent = action.parent; parent !== null; parent = parent.parent) {
        const value = parent.getOptionValue(name);
        if (value === undefined) continue;
        // The flag that is closest to the command counts.
        if (action.getOptionValue(name) === undefined) action.setOptionValueWithSource(name, value, 'cli');
        else parent.setOptionValue(name, action.getOptionValue(name));
      }
    }
  });
}

function acceptIn(command: Command): void {
  for (const [declared] of flags) {
    const option = new Option(declared).hideHelp();
    if (!command.options.some(({ long }) => long === option.long)) command.addOption(option);
  }
  for (const child of command.commands) if (!inPods.has(child.name())) acceptIn(child);
}
