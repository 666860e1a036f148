/** Runs one command in this process and sets the exit code. */
import { enableCompileCache } from 'node:module';
import { compiledFolder } from '../client/folders.ts';
import { exitCodes } from './errors.ts';
import { processIo } from './io.ts';
import { run } from './run.ts';

/** How long a finished command may take to close its connections. */
const EXIT_TIMEOUT_MS = 5000;

/** Runs the command given on the command line. */
export async function start(): Promise<void> {
  // Not in pods: they start once, and may have a read-only file system.
  if (process.env.KUBERNETES_SERVICE_HOST === undefined) enableCompileCache(compiledFolder(process.env));
  // If nothing is left in the event loop before the command is done, Node would exit with code 0.
  const cutShort = (): void => {
    process.exitCode = exitCodes.failed;
  };
  process.once('exit', cutShort);
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
    // The reader, such as `head`, closed the pipe.
    process.off('exit', cutShort);
    process.exit(exitCodes.done);
  });
  const code = await run(process.argv.slice(2), processIo());
  process.off('exit', cutShort);
  process.exitCode = code;
  // An open handle must not keep the process, and with it the pod, alive.
  setTimeout(() => process.exit(), EXIT_TIMEOUT_MS).unref();
}
