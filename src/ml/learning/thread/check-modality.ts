import { DataError, safe } from '../../data/index.ts';
import type { EncoderModel } from '../../pretrained/index.ts';

/** Checks that `data.text` fits the encoder. The API cannot, since only the files of a model say what it reads. @throws DataError */
export function checkModality({ modality }: EncoderModel, text: readonly string[] | undefined): void {
  if ((modality === 'text') === (text !== undefined)) return;
  throw new DataError(
    'DataShapeMismatch',
    modality === 'text'
      ? safe`The model of architecture.pretrained reads texts. Set data.text to the columns with text, or use a model for images.`
      : safe`The model of architecture.pretrained reads images. Remove data.text, or use a model for texts.`,
  );
}
