import { test } from 'vitest';
import { Flock } from '../validator/flock.ts';
import { FORMS, serveBeside } from './shared-base.ts';
import { hasHistory, releasesSince } from './sources.ts';

test.runIf(hasHistory()).each(releasesSince('0.4.0').flatMap((release) => FORMS.map((form) => ({ release, ...form }))))(
  'validators download a base beside those of $release, and serve it $form',
  async ({ release, pipeline }) => {
    await using flock = await Flock.make();
    await serveBeside(flock, release, pipeline);
  },
);
