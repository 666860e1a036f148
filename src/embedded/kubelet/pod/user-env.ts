/** The environment of a program of the user, such as Python, which runs in a container in place of an image. Pure. */
type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Where the user's packages and caches are, and the settings of the usual libraries. The temporary folder is the machine's, since the
 * pod's has too long a path for the Unix sockets of Python's multiprocessing.
 */
const PASSED_ON =
  /^(HOME|USER|LOGNAME|TMPDIR|LANGUAGE|DO_NOT_TRACK|PYTHONUSERBASE|(REQUESTS|CURL)_CA_BUNDLE|\w+_NUM_THREADS|(LC|XDG|HF|TRANSFORMERS|TORCH|PYTORCH|KERAS|TF|TFDS|JAX|XLA|SCIKIT_LEARN|FLWR|CUDA)_\w+)$/;

/** The usual number of training pods. Libraries would give each of them a thread for every core, and they would slow each other down. */
const PODS_SHARING_CORES = 4;

/** @param env the environment of the cluster's process */
export function userEnv(env: Environment, cores: number): Readonly<Record<string, string>> {
  // PyTorch, MKL and OpenBLAS follow the first variable.
  const threads = env.OMP_NUM_THREADS ?? String(Math.max(1, Math.floor(cores / PODS_SHARING_CORES)));
  const passed = Object.entries(env).filter(
    (entry): entry is [string, string] => entry[1] !== undefined && PASSED_ON.test(entry[0]),
  );
  return {
    OMP_NUM_THREADS: threads,
    TF_NUM_INTRAOP_THREADS: threads,
    RAYON_NUM_THREADS: threads,
    ...Object.fromEntries(passed),
  };
}
