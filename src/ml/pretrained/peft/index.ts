export { checkBaseName, namedBase } from './config.ts';
export { adaptedTensors, checkAdapter, copyAdapter, servedLora } from './fit.ts';
export { mergeAdapter } from './merge.ts';
export { chooseAdapterFiles, pinAdapter } from './pin.ts';
export { readAdapter } from './read.ts';
