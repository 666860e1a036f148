/** The commands for models that embed or generate. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { readCount, readNames, withApiKey, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';

export function addEmbed(program: Command, io: Io): void {
  const embed = program
    .command('embed')
    .description('Compute the embeddings of texts or images with a pretrained model of the fleet.')
    .argument('<model>', 'name of a Model with task: embedding')
    .argument('[texts...]', 'texts to embed (default: those of --file, else the lines of standard input)')
    .option(
      '--file <file>',
      'a text on each line, a table, an image, or a folder or archive of images; - reads standard input',
    )
    .option('--column <columns>', 'columns of the table that have the text, with commas between them', readNames)
    .option(
      '--version <version>',
      'number or CID of a stored version, or base (default: the one that the Model serves)',
    )
    .option('--sheet <name>', 'sheet of an Excel workbook');
  withExamples(withOutput(withCluster(withApiKey(embed))), [
    ["murmur embed minilm 'Where is my card?'", 'the first values of its vector'],
    ['murmur embed minilm --file tickets.csv --column text -o json', 'all vectors of a table'],
    ['murmur embed dino --file photos -o json', 'a vector for each image in a folder'],
  ]).action(async (model, texts, flags) =>
    (await import('../commands/embed.ts')).embed({ ...flags, model, texts }, io),
  );
}

export function addChat(program: Command, io: Io): void {
  const chat = program
    .command('chat')
    .description('Chat with a language model of the fleet, or have it continue a text.')
    .argument('<model>', 'name of a Model with task: generation')
    .argument('[prompt]', 'the message (default: a conversation on a terminal, else standard input)')
    .option(
      '--version <version>',
      'number or CID of a stored version, or base (default: the one that the Model serves)',
    )
    .option('--system <text>', 'system message')
    .addOption(new Option('--max-tokens <count>', 'largest number of tokens in an answer').argParser(readCount))
    .addOption(
      new Option('--temperature <number>', 'from 0, always the most likely token, to 2 (default: 1)').argParser(
        readTemperature,
      ),
    )
    .addOption(new Option('--seed <number>', 'makes sampling repeatable').argParser(readSeed));
  withExamples(withOutput(withCluster(withApiKey(chat))), [
    ['murmur chat smollm', 'a conversation'],
    ["murmur chat smollm 'What is a starling?' --temperature 0", 'one answer, the same each time'],
    ["murmur chat smollm --system 'Summarize.' < letter.txt", 'the message from standard input'],
  ]).action(async (model, prompt, flags) =>
    (await import('../commands/chat.ts')).chat({ ...flags, model, prompt }, io),
  );
}

function readTemperature(text: string): number {
  if (/^\d*\.?\d+$/.test(text) && Number(text) <= 2) return Number(text);
  throw new InvalidArgumentError('Write a number from 0 to 2.');
}

function readSeed(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Write a whole number of at least 0.');
}
