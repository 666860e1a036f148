/** Owners with validators in this process, and real Python as their training pods. */

import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { CODE_VARIABLES, TrainingSpec } from '../../../../src/api/index.ts';
import { pythonPackageFolder } from '../../../../src/client/code/index.ts';
import type { AgreedModel } from '../../../../src/network/joint/index.ts';
import { codeAddress } from '../../../../src/validator/code/server.ts';
import { withLocalFields } from '../../network/joint/signed-spec.ts';
import { TOKEN } from '../../validator/code/scripted-pod.ts';
import { startOwners } from '../../validator/common-rounds/members.ts';
import { digits } from '../../validator/flock.ts';
import type { Consortium } from '../../validator/joint/consortium.ts';

interface CodeOwners {
  readonly agreed: AgreedModel['spec'];
  /** `code.config` of the owners a, b and c. */
  readonly configs: readonly Readonly<Record<string, string>>[];
  readonly python: string;
  /** It has the code with the name `entry`. */
  readonly folder: string;
  readonly entry: string;
}

export async function startCodeOwners(consortium: Consortium, { agreed, configs, python, folder, entry }: CodeOwners) {
  const tokenFile = join(folder, 'token');
  await writeFile(tokenFile, TOKEN);
  for (const [at, config] of configs.entries()) {
    const local = { code: { runtime: 'local', config }, serving: { version: 'best' } };
    const spec = TrainingSpec.parse(withLocalFields(agreed, local));
    const code = { tokenDigest: createHash('sha256').update(TOKEN).digest('hex') };
    consortium.models.set('abc'[at]!, { ...digits(), spec, code });
  }
  const owners = await startOwners(
    consortium,
    configs.map(() => ''),
  );
  for (const { birds } of owners) {
    const url = `http://127.0.0.1:${codeAddress(birds[0].member.addresses[0]!).port}`;
    const connection = { [CODE_VARIABLES.url]: url, [CODE_VARIABLES.tokenFile]: tokenFile };
    const env = { ...process.env, ...connection, PYTHONPATH: pythonPackageFolder(), PYTHONDONTWRITEBYTECODE: '1' };
    const pod = spawn(python, ['-m', 'murmuration', 'run', entry], { cwd: folder, env, stdio: 'ignore' });
    onTestFinished(() => void pod.kill('SIGKILL'));
  }
  return owners;
}
