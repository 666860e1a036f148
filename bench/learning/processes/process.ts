import { fork } from 'node:child_process';
import { join } from 'node:path';
import { BenchProcess, IMAGE_FLAGS } from '../../process.ts';
import type { Command, Event, ValidatorConfig } from './messages.ts';

/** A validator in its own process. */
export class ValidatorProcess extends BenchProcess<Command, Event> {
  constructor(config: ValidatorConfig) {
    super({
      name: config.name,
      folder: config.folder,
      start: (stderr) =>
        fork(join(import.meta.dirname, 'validator.ts'), [JSON.stringify(config)], {
          execArgv: [...process.execArgv, ...IMAGE_FLAGS],
          stdio: ['ignore', 'ignore', stderr, 'ipc'],
        }),
      send: (child, command) => void (child.connected && child.send(command)),
      patienceMs: 60_000,
    });
    this.child.on('message', (event: Event) => this.hear(event));
  }

  kill(signal: NodeJS.Signals): void {
    this.child.kill(signal);
  }
}
