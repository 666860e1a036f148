/**
 * Runs a validator of a fleet with cheaters. CAST is a JSON array with the cheat of each validator, or "honest":
 *
 *     node bench/audits/validator.ts CONFIG CAST INDEX
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseIdentity } from '../../src/network/membership/index.ts';
import { eagerCheckerWorld } from '../../test/unit/validator/forger.ts';
import type { ValidatorConfig } from '../learning/processes/messages.ts';
import { serve } from '../learning/processes/validator.ts';
import { CHEATS, type CheatName } from './roles.ts';

/** In place of ten minutes, which no run lasts. */
const CHECK_ANSWERS_MS = 10_000;

const config = JSON.parse(process.argv[2] ?? '') as ValidatorConfig;
const cast = JSON.parse(process.argv[3] ?? '') as readonly (CheatName | 'honest')[];
const own = cast[Number(process.argv[4])] ?? 'honest';

const peerIdAt = (at: number): string =>
  parseIdentity(readFileSync(join(config.folder, '..', `validator-${at}`, 'identity.key'))).peerId;
const playing = (role: string): string[] => cast.flatMap((one, at) => (one === role ? [peerIdAt(at)] : []));

serve(config, {
  ...(cast.includes('forged-answers') && eagerCheckerWorld(CHECK_ANSWERS_MS)),
  ...(own !== 'honest' && CHEATS[own].assume({ honest: playing('honest'), friends: playing(own) })),
});
