/** A host on a known port: node validator.ts CONFIG PORT LINK */
import type { ValidatorConfig } from '../../learning/processes/messages.ts';
import { serve } from '../../learning/processes/validator.ts';
import { SLOW_LINK, slowDown } from '../../models/slow-link.ts';

const [config = '', port, link] = process.argv.slice(2);
if (link === 'slow') slowDown(SLOW_LINK);
serve({ ...(JSON.parse(config) as ValidatorConfig), listen: `/ip4/127.0.0.1/tcp/${port}` });
