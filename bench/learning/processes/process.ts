import { fork } from 'node:child_process';
import { join } from 'node:path';
import { BenchProcess, IMAGE_ENV, IMAGE_FLAGS } from '../../process.ts';
import type { Command, Event, ValidatorConfig } from './messages.ts';

/** Makes every thread see one core, as in a container with a CPU limit of at most 1. Threads do not inherit `execArgv`. */
const ONE_CORE = `import os from 'node:os';
import { syncBuiltinESMExports } from 'node:module';
os.availableParallelism = () => 1;
syncBuiltinESMExports();`;
export const LIKE_IMAGE = {
  ...IMAGE_ENV,
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(ONE_CORE)}`,
};

/** A validator in its own process. */
export class ValidatorProcess extends BenchProcess<Command, Event> {
  constructor(config: ValidatorConfig) {
    const [script, ...given] = config.script ?? [join(import.meta.dirname, 'validator.ts')];
    super({
      name: config.name,
      folder: config.folder,
      start: (stderr) =>
        fork(script, [JSON.stringify(config), ...given], {
          execArgv: [...process.execArgv, ...IMAGE_FLAGS],
          env: { ...process.env, ...(config.isLikeImage && (config.hasAllCores ? IMAGE_ENV : LIKE_IMAGE)) },
          stdio: ['ignore', 'ignore', stderr, 'ipc'],
        }),
      send: (child, command) => void (child.connected && child.send(command)),
      patienceMs: 60_000,
    });
    this.child.on('message', (event: Event) => this.hear(event));
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  kill(signal: NodeJS.Signals): void {
    this.child.kill(signal);
  }
}
