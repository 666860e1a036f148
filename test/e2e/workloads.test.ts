/** Other fleets than that of `murmur up`. Each is deleted when its tests have ended, since the next one needs the processor time. */
import { byLabel } from './by-label.ts';
import { byzantine } from './byzantine.ts';
import { pipeline } from './pipeline.ts';
import { removal } from './removal.ts';
import { sideBySide } from './side-by-side.ts';
import { streams } from './streams.ts';
import { trialChain } from './trial-chain.ts';

removal();
byLabel();
streams();
byzantine();
sideBySide(pipeline, trialChain);
