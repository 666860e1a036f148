// The code that a Model trains with: packs a user's folder, and puts it into a training pod together with the Python package.
export { packCode } from './pack.ts';
export { pythonPackageFolder } from './python-package.ts';
