import { type Command, Option } from 'commander';
import { readCount, readNames } from '../flags.ts';

/** Adds --group and --time. @param conflicts further flags that neither can be used with */
export const withGroupAndTime = (command: Command, conflicts: readonly string[] = []): Command =>
  command
    .addOption(
      new Option('--group <column>', 'hold out whole groups, such as patients or machines').conflicts([
        'time',
        ...conflicts,
      ]),
    )
    .addOption(
      new Option('--time <column>', 'hold out the newest rows, by dates or numbers').conflicts([...conflicts]),
    );

/** Adds the flags that say how a data file is read. @param missing the command's default for --missing */
export const withReading = (command: Command, missing: string): Command =>
  command
    .option('--label <column>', 'label column: its name, first, last, or its number from 1 on')
    .addOption(
      new Option('--classes <count>', 'number of classes (default: as many as there are)').argParser(readCount),
    )
    .addOption(
      new Option('--format <format>', 'format of the file')
        .choices(['auto', 'csv', 'npz', 'idx', 'images', 'parquet', 'jsonl', 'xlsx'])
        .default('auto'),
    )
    .option('--text <columns>', 'columns with text for a pretrained model, with commas between them', readNames)
    .option('--ignore <columns>', 'columns to leave out, with commas between them', readNames)
    .option('--categories <columns>', 'columns whose numbers are categories', readNames)
    .addOption(
      new Option('--missing <what>', `rows with missing cells (default: ${missing})`).choices([
        'refuse',
        'drop',
        'fill',
      ]),
    )
    .addOption(
      new Option(
        '--column-encoding <encoding>',
        'how the columns of a table become features; basic has no empty values, hours or codes (default: extended)',
      ).choices(['basic', 'extended']),
    )
    .option(
      '--missing-values <texts>',
      "texts that mean a missing cell, with commas between them; '' for none",
      (texts) =>
        texts
          .split(',')
          .map((text) => text.trim())
          .filter((text) => text !== ''),
    )
    .option('--dialect <field=value...>', 'how the table is written, such as decimal=comma');

/** Adds --words, which is not for commands whose Model has a schema. */
export const withWords = (command: Command): Command =>
  command.option(
    '--words <columns>',
    'columns with text whose words are used beside the other columns, with commas between them',
    readNames,
  );
