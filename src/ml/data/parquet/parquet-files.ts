import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { notData, safe } from '../safe-text.ts';
import { shownName } from '../typed/typed-table.ts';
import { isFileColumn } from './features.ts';
import { columnTrees, damaged, leavesIn, metadataOf, passOver, readerIn } from './parquet-table.ts';

/** The bytes of the file that each row has in a column. @throws DataError */
export function* filesInColumn(source: ByteSource, name: string, context: ReadContext): Generator<Buffer> {
  try {
    const metadata = metadataOf(source);
    const trees = columnTrees(metadata, source.name);
    const at = trees.findIndex((tree) => tree.element.name === name && isFileColumn(tree));
    const [struct, element] = [trees[at]?.element, trees[at]?.children[0]?.element];
    if (struct === undefined || element === undefined) throw new Error('it lacks the images of the other parts');
    const chunk = trees.slice(0, at).reduce((sum, tree) => sum + leavesIn(tree), 0);
    const defined = [struct, element].filter((one) => one.repetition_type !== 'REQUIRED').length;
    const pass = passOver(source, metadata, context);
    let row = 0;
    for (const group of pass.groups) {
      pass.usage.held = 0;
      const reader = readerIn(
        group,
        { name, chunk, leaf: { element, defined, listed: undefined, isBinary: true } },
        pass,
      );
      for (const end = row + Number(group.num_rows); row < end; row++) {
        const bytes: unknown = reader?.value();
        if (!(bytes instanceof Uint8Array)) {
          const fix =
            'If it has only a path, use the folder with the images, or push the data set to a hub, which embeds them.';
          throw new DataError(
            'DataMalformed',
            safe`Row ${row + 1} of ${source.name} has no image in "${notData(shownName(name))}". ${fix}`,
          );
        }
        yield Buffer.from(bytes);
      }
    }
  } catch (error) {
    throw damaged(error, source.name);
  }
}
