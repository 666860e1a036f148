import { test } from 'vitest';
import { Flock } from '../validator/flock.ts';
import { FORMS, serveBeside } from './shared-base.ts';
import { hasHistory, PREVIOUS } from './sources.ts';

test.runIf(hasHistory()).each(FORMS)(
  `validators download a base beside those of ${PREVIOUS}, and serve it $form`,
  async ({ pipeline }) => {
    await using flock = await Flock.make();
    await serveBeside(flock, PREVIOUS, pipeline);
  },
);
