/** What is never a part of an upload of code, whatever the ignore files say. Pure. */

export const VIRTUAL_ENVIRONMENT = 'a virtual environment';
const CACHE = 'a cache';
const SECRET = 'may hold secrets';

const BY_NAME: readonly (readonly [pattern: RegExp, why: string])[] = [
  [/^\.(git|hg|svn|jj)$/, 'version control'],
  [/^(node_modules|site-packages|__pypackages__)$/, 'installed packages'],
  [/^(__pycache__|\.(cache|mypy_cache|pytest_cache|ruff_cache|ipynb_checkpoints|tox|nox|DS_Store))$|\.pyc$/, CACHE],
  [/^\.env|\.env$/i, SECRET],
  [/^\.(ssh|gnupg|aws|azure|gcloud|kube|docker|kaggle|huggingface|secrets?)$/i, SECRET],
  [/^([._]netrc|\.(pypirc|npmrc|pgpass|git-credentials|s3cfg|boto|htpasswd|vault-token))$|^\.\w+_history$/i, SECRET],
  [/^id_(rsa|dsa|ecdsa|ed25519)|\.(key|p12|pfx|ppk|jks|keystore|kdbx|tfstate|tfvars|kubeconfig)$/i, SECRET],
  [/^(credentials|kubeconfig(-[\w-]+)?|kaggle\.json|token\.json|authority-key\.yaml)$/i, SECRET],
  [/(^|[._-])(credentials|secrets?)\.(json|ya?ml|toml|ini|cfg|csv|txt)$|^client_secret.*\.json$/i, SECRET],
];

/** Why a file or folder with this name is left out. Undefined if it is not. */
export const whyByName = (name: string): string | undefined => BY_NAME.find(([pattern]) => pattern.test(name))?.[1];

/** Why a folder with these entries is left out. Undefined if it is not. */
export function whyByEntries(names: readonly string[]): string | undefined {
  if (names.includes('pyvenv.cfg') || names.includes('conda-meta')) return VIRTUAL_ENVIRONMENT;
  return names.includes('CACHEDIR.TAG') ? CACHE : undefined;
}

/** Whether an entry belongs to a virtual environment that shares its folder with the code, as after `python -m venv .` */
export const isOfEnvironment = (name: string): boolean =>
  /^(bin|etc|include|lib|lib64|share|scripts|conda-meta|pyvenv\.cfg)$/i.test(name);

/** A key in PEM, also inside a JSON string, or the key of a kubeconfig. Code that only names the header does not match. */
const PRIVATE_KEY =
  /PRIVATE KEY(?: BLOCK)?-----(?:\s|\\[rn]){1,80}(?:[A-Za-z0-9+/]{40}|Proc-Type:|Version:|Comment:)|client-key-data"?: "?[A-Za-z0-9+/]{40}/;

/** Why a file with this content is left out. Undefined if it is not. */
export const whyByContent = (content: Buffer): string | undefined =>
  PRIVATE_KEY.test(content.toString('latin1')) ? 'holds a private key' : undefined;
