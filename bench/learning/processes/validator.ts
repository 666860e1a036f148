/**
 * Runs a validator and its signer, controlled by the messages in messages.ts:
 *
 *     node bench/learning/processes/validator.ts CONFIG
 */
import { join } from 'node:path';
import { pino } from 'pino';
import { startSigner } from '../../../src/network/trust/index.ts';
import { startValidator } from '../../../src/validator/index.ts';
import { realWorld, type World } from '../../../src/validator/world.ts';
import { type Command, type Event, monotonicMs, type ValidatorConfig } from './messages.ts';
import { Recorder } from './recording.ts';
import { UpdateLimiter } from './update-limiter.ts';

if (import.meta.main) serve(JSON.parse(process.argv[2] ?? '') as ValidatorConfig);

/** Runs the validator of this process. @param world what differs from the real world */
export function serve(config: ValidatorConfig, world: Partial<World> = {}): void {
  run(config, world).catch((error: unknown) => {
    send({ event: 'failed', why: error instanceof Error ? (error.stack ?? error.message) : String(error) });
  });
}

async function run(config: ValidatorConfig, world: Partial<World>): Promise<void> {
  const { name, network, authority, folder, charter, mounts, recorded, ownData, isLikeImage } = config;
  const log = pino({ level: process.env.LOG_LEVEL ?? 'warn' }, pino.destination(2));
  const stop = new AbortController();
  const limiter = new UpdateLimiter(() => send({ event: 'paused' }));
  const recorder = recorded && new Recorder(recorded, monotonicMs);
  const createLearner: World['createLearner'] = (options) => {
    const learner = (world.createLearner ?? realWorld.createLearner)(options);
    recorder?.watch(learner);
    limiter.watch(learner);
    return learner;
  };
  process.once('disconnect', () => process.exit(0));
  process.on('message', (command: Command) => {
    if (command.do === 'go') limiter.allow(command.updates ?? Number.POSITIVE_INFINITY);
    else stop.abort();
  });

  const socket = join(folder, 'signer.sock');
  await startSigner({
    keyFile: join(folder, 'stake.key'),
    socket,
    protectionDir: join(folder, 'protection'),
    log,
    signal: stop.signal,
  });
  const running = await startValidator({
    name,
    network,
    authority,
    identity: join(folder, 'identity.key'),
    charter,
    stateDir: join(folder, 'state'),
    signer: socket,
    listen: config.listen ?? '/ip4/127.0.0.1/tcp/0',
    http: '127.0.0.1:0',
    blocks: '127.0.0.1:0',
    mounts,
    ...(ownData === undefined ? {} : { ownData }),
    env: isLikeImage ? {} : { MURMURATION_BACKEND: process.env.MURMURATION_BACKEND ?? 'wasm' },
    log,
    world: { ...world, createLearner },
    signal: stop.signal,
  });
  send({ event: 'up', addresses: running.addresses, url: running.url, blocksUrl: running.blocksUrl });
  await running.stopped;
  await recorder?.save(folder);
  process.exit(0);
}

function send(event: Event): void {
  process.send?.(event);
}
