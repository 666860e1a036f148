import { command } from '../e2e/cluster.ts';

/** Builds the image murmuration-gpu of these sources, unless it exists, and returns its name. */
export async function gpuImage(): Promise<string> {
  const tag = (await command('tools/image.sh', ['tag'])).trim().replace(':', '-gpu:');
  await command('tools/image.sh', ['build', 'murmuration-gpu', tag]);
  return tag;
}
