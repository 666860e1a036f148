/** `npm run bench` lists the benchmarks, and `npm run bench -- NAME [ARGS]` starts one. */
import { Command } from 'commander';
import { BENCHMARKS, type Benchmark } from './benchmarks.ts';
import { refuse } from './parts.ts';

/** Replaces this process with the benchmark, so that signals reach it and its exit code is that of the command. */
function start({ command, env }: Benchmark, args: readonly string[]): void {
  if (process.execve === undefined) refuse('The benchmarks need Linux or macOS.');
  process.execve(command[0], [...command, ...args], { ...process.env, ...env });
}

const [name = '--help', ...args] = process.argv.slice(2);
const program = new Command('npm run bench --')
  .usage('NAME [ARGS]')
  .description('Starts a benchmark. NAME --help shows its flags, and docs/benchmarks has the results.')
  .helpCommand(false)
  .configureHelp({ helpWidth: 120 })
  .showHelpAfterError('Run `npm run bench` to list the benchmarks.');
for (const [known, benchmark] of Object.entries(BENCHMARKS))
  program
    .command(known)
    .summary(benchmark.summary)
    .action(() => start(benchmark, args));
// Only the name is parsed here. All other arguments, including --help, belong to the benchmark.
program.parse([name], { from: 'user' });
