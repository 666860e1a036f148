/** The commands that work with one model or look for models. */
import { type Command, Option } from 'commander';
import { releaseVersion } from '../../client/folders.ts';
import { readCount, readNames, withApiKey, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { plotFormats } from '../plot/formats.ts';
import { withCurves } from './code-flags.ts';
import { withMapping, withMappingChoice } from './mapping-flags.ts';
import { withGroupAndTime, withReading, withWords } from './reading-flags.ts';

const THRESHOLD_HELP =
  'choose this class if it has at least this probability, such as fraud=0.2 (default: the most probable class)';

const decimalOption = (): Option =>
  new Option('--decimal <mark>', 'decimal mark of a CSV file (default: that of data.dialect, or detected)').choices([
    'point',
    'comma',
  ]);

export function addPredict(program: Command, io: Io): void {
  const predict = program
    .command('predict')
    .description('Predict classes or values for rows, texts or images with a model of the fleet.')
    .argument('<model>', 'name of the Model')
    .option(
      '--file <file>',
      'a table, an array, an image, a folder or archive of images, or JSON such as {"instances": [[..], ..]}; - reads standard input',
    )
    .addOption(
      new Option('--text <text>', 'a text for a pretrained model or own code, instead of --file; can be repeated')
        .argParser((text, earlier: readonly string[] = []) => [...earlier, text])
        .conflicts(['file', 'column', 'sheet', 'decimal']),
    )
    .option(
      '--column <columns>',
      'columns with the text for a pretrained model (default: those of data.text)',
      readNames,
    )
    .option(
      '--version <version>',
      'number or CID of a stored version, or base (default: the one that the Model serves)',
    )
    .addOption(decimalOption())
    .option('--sheet <name>', 'sheet of an Excel workbook')
    .option('--keep <columns>', 'columns of the table to copy to the output, such as an id', readNames)
    .addOption(new Option('--keep-all', 'copy all columns of the table to the output').conflicts('keep'))
    .option('--allow-unknown', 'predict rows with a category that the model does not know, instead of stopping')
    .option('--threshold <class=probability>', THRESHOLD_HELP)
    .option('--verify', 'accept only a signed answer, and compute it again here from the certified version')
    .addOption(
      new Option('--save-receipts <folder>', 'save each receipt with its request; implies --verify').implies({
        verify: true,
      }),
    )
    .option(
      '--authority <peer id>',
      'with --verify: expected signer of the charter (default: as recorded in the cluster)',
    )
    .addOption(
      new Option('-o, --output <format>', 'json: machine-readable, with stable fields; csv: one line per row').choices([
        'json',
        'csv',
      ]),
    );
  withExamples(withCluster(withApiKey(withMappingChoice(predict))), [
    ['murmur predict digits --file samples/seven.json', 'class and probability for each row'],
    ['murmur predict churn --file customers.xlsx --keep id -o csv', 'as CSV, with the column id of the file'],
    ["murmur predict tickets --text 'Where is my card?'", 'a text, with a pretrained model'],
    ['murmur predict digits --file samples/seven.json --verify', 'check the signed answer on this machine'],
    ['murmur predict digits --file - -o json < rows.json', "the validator's answer as JSON"],
  ]).action(async (model, flags) => (await import('../commands/predict.ts')).predict({ ...flags, model }, io));
}

export function addEvaluate(program: Command, io: Io): void {
  const evaluate = program
    .command('evaluate')
    .description('Score a version of a model on a labelled file, with confidence intervals and figures for each class.')
    .argument('<model>', 'name of the Model')
    .argument('<file>', 'a table, arrays, or a folder or archive of images, with labels; - reads standard input')
    .option('--version <version>', 'number or CID of a stored version (default: the one that the Model serves)')
    .option('--compare <version>', 'another stored version to compare it with, on the same rows')
    .option('--label <column>', 'column or array with the labels (default: that of the Model)')
    .option('--labels <file>', 'file with the labels, if they are not in the first one')
    .option(
      '--group <column>',
      'rows with the same value here, such as a patient, are not independent (default: data.split.group)',
    )
    .option('--importance', 'show which columns matter, by shuffling each of them')
    .option('--threshold <class=probability>', THRESHOLD_HELP)
    .option(
      '--require <condition>',
      "exit with code 1 unless it holds, such as 'accuracy>=0.9' or 'recall:fraud>0.5'; can be repeated",
      (condition, earlier: readonly string[] = []) => [...earlier, condition],
    )
    .option(
      '--column <columns>',
      'columns with the text for a pretrained model (default: those of data.text)',
      readNames,
    )
    .addOption(decimalOption())
    .option('--sheet <name>', 'sheet of an Excel workbook');
  withExamples(withOutput(withCluster(withApiKey(withMappingChoice(evaluate)))), [
    ['murmur evaluate churn march.csv', 'metrics beside the baseline, and for each class'],
    ['murmur evaluate churn march.csv --compare 400', 'whether the served version is better than version 400'],
    ["murmur evaluate churn march.csv --require 'auc>=0.8'", 'exit code 1 if it is not met'],
  ]).action(async (model, file, flags) =>
    (await import('../commands/evaluate.ts')).evaluate({ ...flags, model, file }, io),
  );
}

export function addData(program: Command, io: Io): void {
  const data = withGroupAndTime(withWords(withReading(program.command('data'), 'refuse')))
    .description('Show how validators will read a data file, and what to write into the Model. Needs no cluster.')
    .argument('<file>', 'a table, NumPy arrays, images in folders, or a fine-tuning file')
    .addOption(
      new Option(
        '--task <task>',
        'what is learned (default: generation for chats and plain text, else classification)',
      ).choices(['classification', 'regression', 'generation']),
    )
    .option('--keep <columns>', 'columns to use although they look like the numbers of patients', readNames)
    .option('--base <model>', 'language model whose tokens are shown: a name on the hub, or a folder')
    .option('--chat-template <file>', 'Jinja template for chats (default: that of the base)')
    .option(
      '--max-length <tokens>',
      'length of a row of a language model (default: 512 for chats, 128 for texts)',
      readCount,
    )
    .option('--labels <file>', 'file with the labels, if they are not in the first one')
    .addOption(
      new Option(
        '--own <file>',
        'another table, read by the columns and classes of the first, as data of one validator',
      ).conflicts('time'),
    )
    .option('--own-label <column>', 'label column of the --own table, if it differs')
    .option('--own-dialect <field=value...>', 'how the --own table is written, where it differs')
    .addOption(
      new Option('--schema', 'suggest data.schema as YAML, for validators that share no data').conflicts('own'),
    );
  withExamples(withOutput(withMapping(data)), [
    ['murmur data iris.csv', 'columns, classes, first rows, and the section for the Model'],
    ['murmur data wine.data --label first -o json', 'labels in the first column; as JSON'],
    ['murmur data houses.csv --task regression --label price', 'a label that is a quantity'],
    ['murmur data tickets.csv --text body --label team', 'texts for a pretrained model'],
    ['murmur data shared.csv --own mine.csv', 'whether a private table fits the shared one'],
    ['murmur data mine.csv --schema', 'a schema with rounded values, to review and share'],
  ]).action(async (file, flags) => (await import('../commands/data.ts')).data({ ...flags, file }, io));
}

export function addPlot(program: Command, io: Io): void {
  const plot = program
    .command('plot')
    .description('Draw learning curves: the metrics of each validator, with mean, target and served version.')
    .argument('<model>', 'name of the Model')
    .addOption(
      new Option(
        '-o, --output <format>',
        'svg or png for a picture, json for the points (default: by the extension of --file, else svg)',
      ).choices(plotFormats),
    )
    .option(
      '--file <file>',
      'file to write; - for standard output (default: <model>.svg or .png on a terminal, else -)',
    )
    .option(
      '--metric <names>',
      'metrics to draw, separated by commas: accuracy, balancedAccuracy, f1, auc, rmse, mae, r2, perplexity, loss, divergence (default: by the task and the target)',
    )
    .addOption(new Option('--width <pixels>', 'width of the picture').argParser(readCount).default(960))
    .addOption(new Option('--height <pixels>', 'height of the picture').argParser(readCount).default(640));
  withExamples(withCluster(plot), [
    ['murmur plot digits', 'writes digits.svg'],
    ['murmur plot digits --file digits.png', 'the same as PNG'],
    ['murmur plot digits --metric f1,loss', 'only these metrics'],
    ['murmur plot digits -o json', 'the data points as JSON'],
  ]).action(async (model, flags) => (await import('../commands/plot.ts')).plot({ ...flags, model }, io));
}

export function addSearch(program: Command, io: Io): void {
  const search = program
    .command('search')
    .description('Find models whose name, task or labels contain all given words.')
    .argument('[words...]', 'words to search for (default: list all models)')
    .addOption(
      new Option('-o, --output <format>', 'wide: also full CIDs and holders; json: machine-readable').choices([
        'json',
        'wide',
      ]),
    );
  withExamples(withCluster(search), [
    ['murmur search digits', 'models with "digits" in their name, task or labels'],
    ['murmur search classification team=vision -o wide', 'by task and label, with full CIDs'],
  ]).action(async (words, flags) => (await import('../commands/search.ts')).search({ ...flags, words }, io));
}

export function addPull(program: Command, io: Io): void {
  const pull = program
    .command('pull')
    .description(
      'Download a certified model, verify its signatures and contents, and save it for TensorFlow.js, Keras, ONNX, peft or transformers.',
    )
    .argument('<model>', 'name of the Model')
    .option('--out <folder>', 'folder to create (default: the name of the model)')
    .option(
      '--version <version>',
      'best, latest, or a number or CID from murmur versions (default: the version that answers predictions)',
    )
    .addOption(
      new Option(
        '--format <format>',
        'format of the model (default: tfjs; peft for LoRA, safetensors for a head or your own code, transformers for a Model without data)',
      ).choices(['tfjs', 'keras', 'onnx', 'peft', 'safetensors', 'transformers']),
    )
    .addOption(
      new Option('--merge', 'add a LoRA adapter to its base, and save the result for transformers').conflicts('format'),
    )
    .option('--authority <peer id>', 'expected signer of the charter (default: the authority recorded in the cluster)');
  withCurves(pull).option('--python <program>', 'Python that writes the curves (default: the active one)');
  withExamples(withOutput(withCluster(withMappingChoice(pull))), [
    ['murmur pull digits', 'save the version that answers predictions in ./digits'],
    ['murmur pull digits --format onnx', 'the same version as ./digits/model.onnx'],
    ['murmur pull support --merge', 'a fine-tuned model that needs no peft'],
    ['murmur pull digits --out model-700 --version 700', 'save a version listed by murmur versions digits'],
  ]).action(async (model, flags) =>
    (await import('../commands/pull.ts')).pull({ ...flags, model, release: releaseVersion() }, io),
  );
}
