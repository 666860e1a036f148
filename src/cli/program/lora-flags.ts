import { type Command, InvalidArgumentError, Option } from 'commander';
import { readCount, readNames } from '../flags.ts';

/** Specs have decimal text without an exponent. */
function readRate(text: string): string {
  const rate = Number(text);
  if (!(rate >= 1e-12 && rate <= 1)) throw new InvalidArgumentError('Write a number between 0 and 1, such as 2e-4.');
  return rate.toLocaleString('en-US', { maximumFractionDigits: 12 });
}

/** Adds the flags of LoraFlags. */
export const withLora = (command: Command): Command =>
  command
    .optionsGroup('Fine-tuning with LoRA:')
    .option('--adapter <name>', 'repository or folder of peft to start from; it gives base, rank and modules')
    .option('--chat-template <file>', 'Jinja template for chats (default: that of the base)')
    .option('--rank <rank>', 'rank of the adapter (default: 8)', readCount)
    .option('--alpha <alpha>', 'the adapter is scaled by alpha / rank (default: twice the rank)', readCount)
    .option('--target-modules <names>', 'linear layers to adapt, or all-linear (default: as in peft)', readNames)
    .option('--max-length <tokens>', 'length of a row (default: 512 for chats, 128 for texts)', readCount)
    .addOption(new Option('--quantize <type>', 'serve the base with fewer bits').choices(['int8', 'int4']))
    .option('--quantized-base', 'also train on the base of --quantize, as QLoRA does')
    .option('--epochs <count>', 'passes over the file (default: until it no longer improves)', readCount)
    .option('--batch-size <rows>', 'rows of a batch on each validator (default: 1 for generation, else 16)', readCount)
    .option('--gradient-accumulation-steps <count>', 'batches of one step (default: 1)', readCount)
    .option('--learning-rate <rate>', 'highest learning rate (default: by the task and the fleet)', readRate)
    .option('--warmup-steps <count>', 'steps during which the learning rate rises', (text) =>
      text === '0' ? 0 : readCount(text),
    )
    .addOption(
      new Option('--schedule <name>', 'how the learning rate falls until the end of --epochs').choices([
        'linear',
        'cosine',
      ]),
    );
