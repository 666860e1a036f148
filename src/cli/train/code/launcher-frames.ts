/** The frames of a traceback that start the script, and are not the user's. */

const LAUNCHER_FRAME = /^ {2}File "(<frozen runpy>|[^"]*\/(runpy|murmuration\/__main__)\.py)"/;
const FOLDER_IN_POD = /(?<=^ {2}File ")[^"]*\/murmuration\/(code|python)\//;

/** Makes a traceback look as if the user had run the script: without the frames that start it, and with paths within its folder. Pure. */
export const withoutLauncher = (lines: readonly string[]): readonly string[] =>
  lines.filter(launcherFilter()).map((line) => line.replace(FOLDER_IN_POD, ''));

/** Is given the lines of one log in their order, and tells those that belong to no frame of the launcher. */
export function launcherFilter(): (line: string) => boolean {
  let isOfLauncher = false;
  return (line) => {
    // The lines of source below a frame are indented further.
    if (!line.startsWith('    ')) isOfLauncher = LAUNCHER_FRAME.test(line);
    return !isOfLauncher;
  };
}
