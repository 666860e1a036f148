import type { Sample } from './samples.ts';

const alongside = { grants: [{ url: 's3://lake/exports' }] };

export const GRANT_SAMPLES: Readonly<Record<string, Sample>> = {
  'ValidatorNode.grants': { valid: [alongside.grants, []], nonsense: [[{}], [{ url: 'https://files.example' }]] },
  'ValidatorNode.grants.0.url': { valid: ['hf://datasets/acme'], nonsense: ['s3://', 's3://lake/*'], alongside },
  'ValidatorNode.grants.0.secretRef.name': { valid: ['lake'], nonsense: ['a b'], alongside },
  'ValidatorNode.grants.0.podIdentity': { valid: [true], alongside },
  'ValidatorNode.grants.0.endpoint': { valid: ['https://s3.example'], nonsense: ['https://a:b@s3.example'], alongside },
  'ValidatorNode.grants.0.region': { valid: ['eu-west-1'], nonsense: ['s3.example/'], alongside },
  'ValidatorNode.grants.0.write': { valid: [true], alongside },
};
