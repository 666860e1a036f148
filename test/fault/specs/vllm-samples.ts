import type { Sample } from './samples.ts';

const alongside = { 'vllm.image': 'murmuration:next' };

/** The resources of the sidecar take the values of the validator's. */
export function withVllmSamples(samples: Readonly<Record<string, Sample>>): Readonly<Record<string, Sample>> {
  const resources = Object.entries(samples)
    .filter(([name]) => name.startsWith('ValidatorNode.resources.'))
    .map(([name, sample]) => {
      const beside = Object.entries(sample.alongside ?? {}).map(([path, value]) => [`vllm.${path}`, value]);
      return [name.replace('.', '.vllm.'), { ...sample, alongside: { ...alongside, ...Object.fromEntries(beside) } }];
    });
  return {
    ...samples,
    ...Object.fromEntries(resources),
    'ValidatorNode.vllm.image': samples['ValidatorNode.image'],
    'ValidatorNode.vllm.args': { valid: [['--max-model-len=64'], []], nonsense: [['']], alongside },
  };
}
