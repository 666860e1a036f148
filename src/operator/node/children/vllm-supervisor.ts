import { VLLM_FILES } from '../../../api/index.ts';

/**
 * The program of the sidecar, in Python, since vLLM's image has no Node. It runs what the validator writes to the launch file, and
 * restarts it with a backoff. A container that ended with vLLM would make the pod unready for all Models.
 * Its arguments are the shared folder and more flags for vLLM. Any change of this text replaces the pods that have it.
 */
export const VLLM_SUPERVISOR = `
import contextlib, json, os, re, signal, subprocess, sys, threading, time

LAUNCH, STATUS, SOCKET = "${VLLM_FILES.launch}", "${VLLM_FILES.status}", "${VLLM_FILES.socket}"
KILLED = "killed, probably for lack of memory"

def read(path: str) -> dict:
    with contextlib.suppress(FileNotFoundError), open(path) as file:
        return json.load(file)
    return {}

def write(status: dict) -> None:
    with open(STATUS + ".tmp", "w") as file:
        json.dump(status, file)
    os.replace(STATUS + ".tmp", STATUS)

def relay(child: subprocess.Popen, errors: list[str]) -> None:
    for line in child.stdout:
        print(line, end="", flush=True)
        found = re.search("([A-Za-z]{0,40}Error:|error:|Value error,) .+", line)
        if found and not re.search("See (root cause|stack trace) above", line):
            errors[:] = [found[0][:200]]

def run(launch: dict) -> str:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(SOCKET)
    command = ["vllm", "serve", *launch["args"], *sys.argv[2:], "--uds=" + SOCKET, "--served-model-name=" + launch["id"]]
    try:
        child = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace", start_new_session=True)
    except OSError as error:
        return f"vllm.image cannot run it: {error}"
    errors: list[str] = []
    reader = threading.Thread(target=relay, args=(child, errors), daemon=True)
    reader.start()
    try:
        while child.poll() is None and read(LAUNCH) == launch:
            time.sleep(0.2)
    finally:
        child.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            child.wait(5)
        # Its workers would keep the memory of the GPU.
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(child.pid, signal.SIGKILL)
        code = child.wait()
        with contextlib.suppress(ChildProcessError):
            while True:
                os.waitpid(-child.pid, 0)
    reader.join(1)
    return KILLED if code == -signal.SIGKILL else ", ".join([f"exit code {code}", *errors])

signal.signal(signal.SIGTERM, lambda *_: sys.exit())
os.chdir(sys.argv[1])
while True:
    launch, status = read(LAUNCH), read(STATUS)
    if not launch:
        time.sleep(0.2)
        continue
    if status.get("id") != launch["id"]:
        status = {"id": launch["id"], "exits": 0, "pause": 1}
    # With "since", the whole container was killed while vLLM ran.
    since, cause = status.pop("since", None), KILLED
    if since is None:
        since = time.time()
        write({**status, "since": since})
        cause = run(launch)
    pause = 1 if time.time() - since > 600 else status["pause"]
    write({**status, "exits": status["exits"] + 1, "cause": cause, "pause": min(4 * pause, 300)})
    until = time.monotonic() + pause
    while time.monotonic() < until and read(LAUNCH) == launch:
        time.sleep(0.2)
`;
