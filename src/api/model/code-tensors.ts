/** What owners agree on about a model that each trains with its own copy of the code. Pure. See ADR 104. */
import { z } from 'zod';
import { type Rule, type Transition, text } from '../rules.ts';
import { type CodeMethod, methodDigestOf } from './code-method.ts';

const MAX_TENSORS = 4096;
const MAX_DIMENSIONS = 8;

export const codeTensors = z.object({
  shapes: z
    .record(z.string(), z.array(z.int().min(0)).max(MAX_DIMENSIONS))
    .meta({ maxProperties: MAX_TENSORS })
    .describe('The shape of each tensor that is exchanged, by its name.'),
  frozen: text(/^[0-9a-f]{64}$/, 64, 'code.tensors.frozen must be the 64 hex digits that murmur network model writes.')
    .optional()
    .describe('SHA-256 of the tensors that are not exchanged, if the code has such.'),
  method: text(/^[0-9a-f]{64}$/, 64, 'code.tensors.method must be the 64 hex digits that murmur network model writes.')
    .optional()
    .describe(
      'SHA-256 of the server optimizer, the config of the adapter and the use of local tensors, if the code has any.',
    ),
});
export type CodeTensors = z.output<typeof codeTensors>;

export const imageDigest = text(
  /^sha256:[0-9a-f]{64}$/,
  71,
  'code.imageDigest must be sha256: and 64 hex digits, as after the @ in the name of an image.',
);

export const codeTensorsRules: readonly Rule[] = [
  {
    cel: 'has(self.runtime) || has(self.tensors)',
    says: 'code.runtime is required: name one of the runtimes of the ValidatorNodes.',
    at: '.runtime',
  },
  {
    cel: '!has(self.tensors) || has(self.rounds)',
    says: 'code.rounds is required with code.tensors, so that all owners end together: set it.',
    at: '.rounds',
  },
];

export const codeTensorsTransition: Transition = {
  cel:
    '!has(self.code) || !has(oldSelf.code) || (has(self.code.tensors) == has(oldSelf.code.tensors) && ' +
    '(!has(self.code.tensors) || self.code.tensors == oldSelf.code.tensors))',
  says: 'code.tensors cannot be changed once the Model exists: create a new Model.',
  at: '.code.tensors',
};

/** The first weights of some code. */
interface Started {
  readonly tensors: readonly { readonly name: string; readonly shape: readonly number[] }[];
  readonly frozen?: string | undefined;
  readonly method?: CodeMethod | undefined;
}

export function codeTensorsOf({ tensors, frozen, method: ofCode }: Started): CodeTensors {
  const method = methodDigestOf(ofCode);
  return {
    shapes: Object.fromEntries(tensors.map(({ name, shape }) => [name, [...shape]])),
    ...(frozen !== undefined && { frozen }),
    ...(method !== undefined && { method }),
  };
}

export const weightsIn = ({ shapes }: CodeTensors): number =>
  Object.values(shapes).reduce((sum, shape) => sum + shape.reduce((all, side) => all * side, 1), 0);

/** The first difference by name, as the end of a sentence; undefined if there is none. It quotes names, which may come from another owner. */
export function tensorsDifference(agreed: CodeTensors, found: CodeTensors): string | undefined {
  const [wanted, has] = [new Map(Object.entries(agreed.shapes)), new Map(Object.entries(found.shapes))];
  const shown = (shape: readonly number[] | undefined): string => (shape ? `[${shape.join(', ')}]` : 'missing');
  const name = [...wanted.keys(), ...has.keys()].sort().find((one) => shown(wanted.get(one)) !== shown(has.get(one)));
  if (name !== undefined) {
    const quoted = JSON.stringify(name.slice(0, 128).replace(/\p{C}/gu, ' '));
    return `tensor ${quoted} is ${shown(has.get(name))} in the code, but ${shown(wanted.get(name))} in code.tensors`;
  }
  if (agreed.method !== found.method)
    return 'the code has another server optimizer, config of its adapter or use of local tensors than code.tensors.method';
  if (agreed.frozen === found.frozen) return undefined;
  const digest = ({ frozen }: CodeTensors): string => frozen?.slice(0, 16) ?? 'missing';
  return `the digest of the frozen tensors is ${digest(found)} in the code, but ${digest(agreed)} in code.tensors`;
}
