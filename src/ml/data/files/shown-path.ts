/** Names the files of an archive or folder in messages. A name can be that of a patient. Pure. */
import { concat, fromData, HIDDEN, notData, type SafeText } from '../safe-text.ts';
import { escapeInvisible } from '../text/control-characters.ts';

const MAX_CHARACTERS = 200;
const ENDING = /(?:\.(?:csv|tsv|txt|jsonl?|parquet|xlsx|np[yz]|png|jpe?g|webp|zip|tar))?(?:\.gz)?$/i;
/** Names that say nothing about anyone. */
const USUAL = /^(?:(?:data|train|test|val|valid|validation|dev|labels|metadata|readme)(?:\/|$))+$/i;

/** Where paths are hidden, usual ones such as `data/train.csv` stay, and others keep their ending. */
export function shownPath(path: string): SafeText {
  const text = escapeInvisible(path.slice(0, MAX_CHARACTERS));
  const [ending = ''] = ENDING.exec(path.slice(-20)) ?? [];
  const isUsual = USUAL.test(text.slice(0, text.length - ending.length));
  return isUsual ? notData(text) : fromData(text, concat(HIDDEN, notData(ending)));
}
