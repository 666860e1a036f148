// Datasets: sources and file formats, read into rows and a schema, and split for training and testing.
// It imports base, api, codec and disk. Files are fetched by a function that is passed in. Other modules import only this file.

export { coarseTargetScaling, MAX_TARGET, robustTargetScaling } from './bins/column-statistics.ts';
export * from './bins/encoding.ts';
export { declaredEncoding, fitEncoding } from './bins/fit-encoding.ts';
export { suggestArchitecture } from './bins/suggest-bins.ts';
export { numberingNote } from './class-names.ts';
export { fitCodes, withoutEffects } from './codes/fit-codes.ts';
export { type Conversation, conversationFormOf, readConversations } from './conversations/conversations.ts';
export type { Dataset, Labels, ReadContext } from './dataset.ts';
export { groupingOf, TableBuilder } from './dataset.ts';
export { declaredFeatures } from './declared-features.ts';
export { BadInputError, DataError, type DataReason, ModelError } from './errors.ts';
export { type RawExampleSets, readExamples, readRawExamples } from './examples/raw-examples.ts';
export { sampleTexts } from './examples/text-sample.ts';
export type { RawExamples } from './examples/types.ts';
export { featureNamesOf, featuresIn, isExtended, needsEffects, originsOf, startsOf, valueWidthOf } from './features.ts';
export { isFewRowsNote, MIN_ROWS } from './few-rows/tally.ts';
export { usualScaling, usualTargetScaling } from './few-rows/usual-scaling.ts';
export { vetClasses } from './few-rows/vet-classes.ts';
export { vetColumns } from './few-rows/vet-columns.ts';
export type { DataBytes, DataFile } from './files/data-file.ts';
export { type DataLimits, DEFAULT_DATA_LIMITS, sizeText } from './files/limits.ts';
export type { DataProgress, OnDataProgress } from './files/progress.ts';
export { ScratchFile } from './files/scratch-file.ts';
export { redactedUrl } from './files/shown-address.ts';
export { shownPath } from './files/shown-path.ts';
export { type ArchivedFile, isContent } from './files/zip.ts';
export { sha256OfData } from './full-digest.ts';
export { GIVEN_SETS } from './given-split.ts';
export { findColumns } from './groups/find-columns.ts';
export { applied, searchRulesOf, withFound } from './groups/with-found.ts';
export { filesIn } from './images/image-files.ts';
export { decodePhoto } from './images/photo.ts';
export { cubic, type Resampling, resampled } from './images/resample.ts';
export { smallerPhoto } from './images/smaller-photo.ts';
export { countClassRows } from './inspect/class-rows.ts';
export { HEADER_NOTE } from './inspect/doubtful-headers.ts';
export { formatToRead, inspectData } from './inspect/inspect-data.ts';
export type { Inspection } from './inspect/inspection.ts';
export { needsHeaderField, reviewTable } from './inspect/review-table.ts';
export { ORDER_NOTE } from './inspect/row-order.ts';
export { splitNotes } from './inspect/split-notes.ts';
export { refuseEmptyColumns } from './inspect/unfit-columns.ts';
export {
  type Cell,
  featuresOf,
  type Instance,
  isToken,
  MAX_INSTANCES,
  overflowMessage,
  type UnusedColumnsSpec,
  withoutUnused,
} from './instances.ts';
export { concatTables, memoryTable } from './joined-tables.ts';
export { concatLabels, labelsAt } from './label-arrays.ts';
export { spelledOut } from './mapping/advice.ts';
export { flagsOfMapping, mappingFlags } from './mapping/flags.ts';
export { inUnitOfSite, type MappedLabelOptions, mappedLabelOf } from './mapping/mapped-label.ts';
export { MappedRows, RowMapping, rowMappingOf } from './mapping/mapped-rows.ts';
export { UNUSED_MAPPING } from './mapping/mapped-table.ts';
export { hasRules, type SiteChoice, type SiteMapping, siteMappingOf } from './mapping/site-mapping.ts';
export { classNames, indexOfName, listed, listedUpTo } from './names.ts';
export { checkRowCount } from './own/count-rows.ts';
export { misfitsOf } from './own/misfits.ts';
export { newCategories } from './own/new-categories.ts';
export { ownFingerprint } from './own/own-fingerprint.ts';
export { detectionWarnings, surveyDialect } from './own/private-dialect.ts';
export { dialectFlag, otherDialectAdvice } from './own/stated-dialect.ts';
export { Refusal } from './problems.ts';
export { type Difference, differencesOf } from './profile/differences.ts';
export { withPooledScaling } from './profile/pooled-scaling.ts';
export { type ColumnProfile, MIN_PROFILED_ROWS, type Profile, profileSchema } from './profile/profile.ts';
export { profileOf } from './profile/profile-table.ts';
export { hasGivenSets } from './read-file.ts';
export { expectedCategory, readRows } from './read-rows.ts';
export { rowsWhere } from './row-arrays.ts';
export { allRows, keyOfText, keysOf } from './row-keys.ts';
export { concat, fromData, HIDDEN, hideData, notData, type SafeText, safe } from './safe-text.ts';
export { Batches, type Examples, Sample } from './sample.ts';
export type { SourceColumn, TableSchema } from './schema.ts';
export { OTHER_CLASS } from './schema.ts';
export { tableSchema } from './schema-shape.ts';
export { type PublicNames, shownSchema, shownSchemaShape } from './shown-schema.ts';
export { dataFingerprint, type LoadedFile, loadData, loadLocalData, loadOwnUpload, loadWhole } from './sources/load.ts';
export { localSource, mounted } from './sources/local.ts';
export { remoteSource } from './sources/remote.ts';
export type { DataSource, FetchLike, ListFiles, OpenUpload, RemoteFile, SourceContext } from './sources/source.ts';
export { dataSourceOf, fileNameOf } from './sources/sources.ts';
export { urlSource } from './sources/url.ts';
export {
  applyScaling,
  checkTestRows,
  concatRows,
  givenScaling,
  type InputScaling,
  judgedRows,
  type PartitionSlot,
  partitionRows,
  type Rows,
  referenceRows,
  type Scaling,
  scalingOf,
  splitRows,
} from './split.ts';
export { sharedSizesOf, trainedSizesOf, validationRowsAmong } from './split-sizes.ts';
export { isInheritedSplit, type SplitBasis, type SplitSummary, stableSplit } from './stable-split.ts';
export { reservedSchema, suggestSchema } from './suggest-schema.ts';
export { asOwn, type DataSpec, ownSpec, type TableSpec, tableSpecOf } from './table-spec.ts';
export { noOwnData, OWN_DATA, prepareData, readTable, type Tables } from './tables.ts';
export { splitValuesOf } from './text/split-values.ts';
export { UNUSED_CLASS_NAMES } from './typed/class-labels.ts';
export { GuessedCells } from './unlabelled/guessed-cells.ts';
export { instanceRecords } from './unlabelled/instance-records.ts';
export type { KeptCells } from './unlabelled/kept-cells.ts';
export { type KnownLabelOptions, KnownLabels } from './unlabelled/known-labels.ts';
export { type BesideOptions, type LabelsBeside, labelsBeside } from './unlabelled/labels-beside.ts';
export {
  type ModelInputs,
  type UnlabelledOptions,
  type UnlabelledRecord,
  valuesIn,
} from './unlabelled/model-inputs.ts';
export {
  type UnlabelledExample,
  type UnlabelledExampleOptions,
  unlabelledExamples,
} from './unlabelled/unlabelled-examples.ts';
export { unlabelledRecords } from './unlabelled/unlabelled-records.ts';
export { defaultValidationRows, holdOut, identitiesOf, MAX_DEFAULT_VALIDATION_ROWS } from './validation-rows.ts';
export { withoutRepeats } from './without-repeats.ts';
