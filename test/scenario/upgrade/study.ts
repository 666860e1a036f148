/** A study of two sites with a cluster each. South has other spellings and units than north. */
import { resolve } from 'node:path';
import { freePort, type Home } from '../cluster.ts';

export const tableOf = (owner: string): string => resolve(`samples/study/${owner}.csv`);
const MAPPING = ['--map', 'sex:M=male', '--map', 'sex:F=female', '--factor', 'weight=0.45359'];

/** Goes from the invitation to `risk-report.html`. Both homes have one working folder, in the place of mail. */
export async function runStudy(north: Home, south: Home): Promise<void> {
  await Promise.all([north, south].map((home) => home.done('up', '--cluster', 'embedded', '--no-manifest')));
  const study = ['--label', 'ill', '--name', 'risk', '--address', `127.0.0.1:${await freePort(30_500)}`];
  await north.done('network', 'invite', tableOf('north'), '--owner', 'north', ...study, '--yes');
  await south.done(
    'network',
    'accept',
    'risk-invitation.json',
    tableOf('south'),
    '--owner',
    'south',
    ...MAPPING,
    '--yes',
  );
  await Promise.all([
    north.done('network', 'train', 'risk-agreement.json', tableOf('north'), '--yes'),
    south.done('network', 'train', 'risk-agreement.json', tableOf('south'), '--yes'),
  ]);
  await north.done('network', 'report');
}
