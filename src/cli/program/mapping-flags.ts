import type { Command } from 'commander';

const added = (value: string, earlier: readonly string[] = []): readonly string[] => [...earlier, value];

/** Adds the flags with which an owner adapts its table to the Model. `mappingOf` reads them. */
export const withMapping = (command: Command): Command =>
  command
    .option('--header <names>', 'names of the columns, for a file without a header, with commas between them', added)
    .option('--rename <mine=models>', 'another name of a column; write \\, \\: and \\= for these signs in names', added)
    .option('--map <column:mine=models>', 'other spellings of a category or class, such as disease:1,2,3=ill', added)
    .option('--factor <column=factor>', "multiply a column to get the Model's unit, such as weight=0.45359", added)
    .option('--unknown <column=value>', 'a value that means a missing cell in this column, such as chol=0', added)
    .option('--absent <column>', 'a column of the Model that the file lacks', added)
    .option('--no-mapping', 'forget the earlier --header, --rename, --map, --factor, --unknown and --absent');

/** Adds the flags of the commands that apply the mapping of a validator by themselves. */
export const withMappingChoice = (command: Command): Command =>
  command
    .option('--mapping <validator>', 'whose mapping to apply (default: the one that all your validators have)')
    .option('--no-mapping', 'use the names, spellings and units of the Model');
