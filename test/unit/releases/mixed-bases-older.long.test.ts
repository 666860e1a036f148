import { expect, test } from 'vitest';
import { patient } from '../../time-limits.ts';
import { Flock } from '../validator/flock.ts';
import { FORMS, NAMES, serveBeside } from './shared-base.ts';
import { hasHistory } from './sources.ts';

test.runIf(hasHistory()).each(FORMS)(
  'validators download a base beside those of 0.3.0, and serve it $form',
  async ({ pipeline }) => {
    await using flock = await Flock.make();
    const { urlOf, answers } = await serveBeside(flock, '0.3.0', pipeline);
    if (pipeline === undefined) return;

    const startsOnNewHolders = async (): Promise<string> => {
      const texts = await Promise.all(
        NAMES.slice(2).map(async (name) => (await fetch(`${urlOf(name)}/metrics`)).text()),
      );
      return String(texts.join('').match(/^murmuration_stage_compute_seconds_count.*"start".*/gm));
    };
    const usesNewHolders = async (): Promise<boolean> => {
      const before = await startsOnNewHolders();
      expect(await Promise.all(Array.from({ length: 8 }, () => answers('old-0')))).not.toContain(false);
      return before !== (await startsOnNewHolders());
    };
    const limit = { timeout: patient(30_000) };
    for (const name of NAMES.slice(1))
      await expect.poll(async () => (await flock.status(name)).models[0].stages, limit).toHaveLength(2);
    await expect.poll(usesNewHolders, limit).toBe(false);
    expect(await usesNewHolders()).toBe(false);
    await flock.stop('old-1');
    expect(await usesNewHolders()).toBe(true);
  },
);
