/** What Hugging Face's library datasets says about the columns of a Parquet file. */
import type { FileMetaData, SchemaTree } from 'hyparquet';
import { z } from 'zod';

const MAX_CHARACTERS = 4 * 1024 * 1024;

const info = z.object({ info: z.object({ features: z.record(z.string(), z.unknown()) }) });
const classLabel = z.object({ _type: z.literal('ClassLabel'), names: z.array(z.string().min(1)).min(1) });

/** By column: the names that its numbers stand for. */
export function classLabelsOf({ key_value_metadata: pairs }: FileMetaData): ReadonlyMap<string, readonly string[]> {
  const text = pairs?.find(({ key }) => key === 'huggingface')?.value;
  if (text === undefined || text.length > MAX_CHARACTERS) return new Map();
  try {
    const features = Object.entries(info.safeParse(JSON.parse(text)).data?.info.features ?? {});
    return new Map(
      features.flatMap(([column, feature]) => {
        const names = classLabel.safeParse(feature).data?.names;
        // Digits are often named by themselves.
        return names?.some((name, at) => name !== String(at)) ? [[column, distinct(names)] as const] : [];
      }),
    );
  } catch (error) {
    // The rows can be read without these metadata.
    if (error instanceof SyntaxError) return new Map();
    throw error;
  }
}

/** Two classes can have the same name, as the bird and the machine "crane" of ImageNet do. Both then get their number too. */
function distinct(names: readonly string[]): readonly string[] {
  const alike = Map.groupBy(names, (name) => name.toLowerCase());
  return names.map((name, at) => (alike.get(name.toLowerCase())?.length === 1 ? name : `${name} (${at})`));
}

/** An image is stored as a struct of its file's bytes and path. */
export const isFileColumn = ({ children }: SchemaTree): boolean =>
  children.map(({ element }) => `${element.name} ${element.type}`).join() === 'bytes BYTE_ARRAY,path BYTE_ARRAY';
