/** The thread of hasher.ts; nothing imports it. */
import { hash } from 'node:crypto';
import { serve } from '../../lib/threads/index.ts';

serve((bytes: Uint8Array) => hash('sha256', bytes, 'hex'));
