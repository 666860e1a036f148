/** The image of a runtime may have the Python package of another release than its validator. */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { codeAddress } from '../../../src/validator/code/server.ts';
import { numpyPython } from '../../code/python.ts';
import { TOKEN } from '../validator/code/scripted-pod.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { hasHistory, previousValidator } from './sources.ts';

/** Each validator learns only the weight with its index, so each merge halves the distance of both to 1. */
const SCRIPT = `
import random, numpy as np, murmuration

drawn = np.array([random.random(), np.random.rand()])

def train(weights, round):
    weights["w"][murmuration.settings().index] = 1
    return murmuration.Trained(weights, rows=10)

def evaluate(weights):
    # The second term is 0 only if both packages have drawn the same first weights.
    return float(np.abs(1 - weights["w"]).mean() + np.abs(weights["drawn"] - drawn).sum())

murmuration.serve({"w": np.zeros(2), "drawn": drawn}, train, evaluate, rounds=5)
`;

test.runIf(hasHistory())(
  'a pod with the package of the last release trains together with one that has ours',
  async () => {
    const [python, unpacked] = [await numpyPython(), await folder()];
    await previousValidator(unpacked);
    const packages = [join(import.meta.dirname, '../../../python'), join(unpacked, 'python')];
    await writeFile(join(unpacked, 'train.py'), SCRIPT);
    await writeFile(join(unpacked, 'token'), TOKEN);
    await using flock = await Flock.make();
    const birds = [await flock.hatch('old'), await flock.hatch('new')];
    const model = digits({
      data: { partition: 'own' },
      code: { runtime: 'local' },
      learning: { waitMilliseconds: 50, commonRounds: {} },
      versions: { everyAge: 5, minimumVoters: 2 },
      serving: { version: 'best' },
    });
    const members = birds.map(({ member }) => member);
    await flock.charter(
      members,
      [{ ...model, code: { tokenDigest: createHash('sha256').update(TOKEN).digest('hex') } }],
      [{ model: model.uid, index: 0, of: 1, holders: members.map(({ peerId }) => peerId) }],
    );
    for (const [at, PYTHONPATH] of packages.entries()) {
      await flock.start(birds[at]!);
      const MURMURATION_URL = `http://127.0.0.1:${codeAddress(members[at]!.addresses[0]!).port}`;
      const env = { PYTHONPATH, MURMURATION_URL, MURMURATION_TOKEN_FILE: join(unpacked, 'token') };
      const pod = spawn(python, ['-m', 'murmuration', 'run', 'train.py'], { cwd: unpacked, env, stdio: 'inherit' });
      onTestFinished(() => void pod.kill());
    }

    for (const { name } of birds) {
      const ended = await eventually(`the last version on ${name}`, 90, async () => {
        const [state] = (await flock.status(name)).models;
        return state?.hasEnded && state.best?.metrics ? state : undefined;
      });
      expect(ended).toMatchObject({ age: 5, best: { metrics: { loss: expect.closeTo(0.5 ** 5, 2) } } });
    }
  },
);
