import { dirname, join } from 'node:path';
import type { Logger } from 'pino';
import { CONFIRMATION_FILE, SIGNER_VARIABLES, STAKE_KEY_VARIABLE } from '../../api/pod-layout.ts';
import { mountedTerms } from '../../network/membership/index.ts';
import { type SignerOptions, startSigner } from '../../network/trust/index.ts';
import type { Io } from '../io.ts';
import { podLogger } from './pod-logger.ts';

/** Kubernetes puts the content of this file into the status of the pod when the container has ended. */
const TERMINATION_MESSAGE = '/dev/termination-log';

/** Flags of `murmur signer`. */
export interface SignerFlags {
  readonly key: string;
  readonly socket: string;
  readonly stateDir: string;
  readonly debug?: boolean;
}

/** Runs the signer until it is stopped. */
export async function signer(flags: SignerFlags, io: Io): Promise<void> {
  const log = podLogger('signer', flags.debug, io);
  const protectionDir = join(flags.stateDir, 'protection');
  const running = await startSigner({
    keyFile: flags.key,
    socket: flags.socket,
    protectionDir,
    lastVotesFile: TERMINATION_MESSAGE,
    only: io.env[STAKE_KEY_VARIABLE],
    terms: termsOf(io.env, log),
    confirmationFile: join(dirname(flags.key), CONFIRMATION_FILE),
    pod: io.env[SIGNER_VARIABLES.pod],
    volume: io.env[SIGNER_VARIABLES.volume],
    log,
    signal: io.signal,
  });
  await running.closed;
}

/** undefined outside of a pod, and in one that an operator up to release 0.2.0 has created. */
function termsOf(env: Io['env'], log: Logger): SignerOptions['terms'] {
  const file = env[SIGNER_VARIABLES.charter];
  if (file === undefined) return undefined;
  const [authority = '', network = ''] = [env[SIGNER_VARIABLES.authority], env[SIGNER_VARIABLES.network]];
  return mountedTerms({ file, authority, network, log });
}
