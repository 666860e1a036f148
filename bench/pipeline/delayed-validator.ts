/**
 * A validator whose messages to peers are delayed once it has got SIGUSR2:
 *
 *     node bench/pipeline/delayed-validator.ts CONFIG MILLISECONDS [MEGABITS]
 *
 * Direct channels choose their ports themselves, so a relay would need a network namespace for each validator.
 */
import type { ValidatorConfig } from '../learning/processes/messages.ts';
import { serve } from '../learning/processes/validator.ts';
import { slowDown } from '../models/slow-link.ts';

const [config = '', delayMs, megabits = 'Infinity'] = process.argv.slice(2);
process.once('SIGUSR2', () => slowDown({ delayMs: Number(delayMs), megabits: Number(megabits) }));
serve(JSON.parse(config) as ValidatorConfig);
