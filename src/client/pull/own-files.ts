/** The files of a pulled folder that apply its owner's mapping. All others stay those of the certified version. See ADR 143. */
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { errorCode } from '../../lib/disk/index.ts';
import { indexOfName, startsOf } from '../../ml/data/index.ts';
import type { ModelDescription } from '../../ml/learning/index.ts';
import type { OwnMapping } from '../cluster/own-mapping.ts';
import { ownLabelOf } from '../predict/own-units.ts';
import { isOfCode } from './describe-version.ts';
import type { PulledFile } from './folder.ts';
import { type Exported, FORMATS, type Format, formatFiles } from './formats.ts';
import { json } from './model-files.ts';

export const MAPPING_FILE = 'mapping.json';
/** Before the names of the files that take and give the owner's units. */
const OWN = 'own-';
const OWN_FILE = /^own-(model\.(json|keras|onnx)|group2-shard1of1\.bin|head\.safetensors)$/;

export interface OwnFiles {
  readonly files: readonly PulledFile[];
  /** The file to open for the owner's units; absent if they are those of the Model. */
  readonly main?: string | undefined;
}

/** What a pull says about the mapping. */
export interface PulledMapping extends Pick<OwnMapping, 'validator' | 'mapping'> {
  readonly file?: string | undefined;
}

/** The same model for numbers in the owner's units. Only the scaling before and after its layers differs. */
export function inOwnUnits(description: ModelDescription, own: OwnMapping): ModelDescription | undefined {
  const { scaling, schema, columns: features, task, targetScaling: target = { offset: 0, factor: 1 } } = description;
  const [names, starts] = [schema?.columns.map(({ name = '' }) => name) ?? [], startsOf(schema?.columns ?? [])];
  const factors = new Array<number>(features).fill(1);
  for (const { name, factor = '1' } of own.mapping.columns ?? []) {
    const at = starts[indexOfName(names, name)];
    if (at !== undefined) factors[at] = Number(factor);
  }
  const ofLabel = task === 'regression' ? Number(ownLabelOf(own, description)?.factor ?? 1) : 1;
  const hasFactors = factors.some((factor) => factor !== 1);
  if (!hasFactors && ofLabel === 1) return undefined;
  const factorAt = (at: number): number =>
    typeof scaling.factor === 'number' ? scaling.factor : (scaling.factor[at] ?? 1);
  return {
    ...description,
    ...(hasFactors && {
      scaling: {
        offset: factors.map((factor, at) => (scaling.offset?.[at] ?? 0) / factor),
        factor: factors.map((factor, at) => factorAt(at) * factor),
      },
    }),
    ...(ofLabel !== 1 && {
      targetScaling: { ...target, offset: target.offset / ofLabel, factor: target.factor * ofLabel },
    }),
  };
}

/** @param folder has the weights @throws CommandError */
export async function ownFiles(
  format: Format,
  pulled: Exported,
  own: OwnMapping | undefined,
  folder: string,
): Promise<OwnFiles> {
  const { description } = pulled;
  if (own === undefined || isOfCode(description)) return { files: [] };
  const { validator, mapping, dialect } = own;
  const note = {
    apiVersion: 'murmuration.dev/mapping/v1',
    validator,
    ...mapping,
    label: ownLabelOf(own, description)?.name,
    missingValues: pulled.model.spec.data?.missingValues,
    dialect,
  };
  const converted = inOwnUnits(description, own);
  const made = converted && (await formatFiles(format, { ...pulled, description: converted, prefix: OWN }, folder));
  const files = (made ?? [])
    .map(({ name, content }) => ({ name: name.startsWith(OWN) ? name : `${OWN}${name}`, content }))
    .filter(({ name }) => OWN_FILE.test(name));
  const main = files.find(({ name }) => name === `${OWN}${FORMATS[format].file}`) ?? files.at(-1);
  return { files: [...files, { name: MAPPING_FILE, content: json(note) }], main: main?.name };
}

/** Removes what an earlier pull has written for another mapping, also in other formats. */
export async function removeOutdated(folder: string, { files }: OwnFiles): Promise<void> {
  const earlier = await readFile(join(folder, MAPPING_FILE), 'utf8').catch((error: unknown) => {
    if (errorCode(error) !== 'ENOENT') throw error;
  });
  if (earlier === files.at(-1)?.content) return;
  for (const name of await readdir(folder)) if (OWN_FILE.test(name)) await rm(join(folder, name));
  if (files.length === 0) await rm(join(folder, MAPPING_FILE), { force: true });
}
