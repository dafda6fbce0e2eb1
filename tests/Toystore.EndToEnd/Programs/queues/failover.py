# Runs Celery through Sentinel, set up as in docs/redis.md: python3 failover.py PORT...
# It prints a line for each task whose result has come, until SIGTERM. Its worker is started again if it ends, as a supervisor would.
# At the end it fails if an acknowledged task is lost.
import os
import signal
import subprocess
import sys
import time

import celery
from celery.result import AsyncResult

if __name__ == "__main__":
    os.environ["NODES"] = ";".join(f"sentinel://127.0.0.1:{port}" for port in sys.argv[1:])

app = celery.Celery("failover", broker=os.environ["NODES"], backend=os.environ["NODES"])
app.conf.broker_transport_options = app.conf.result_backend_transport_options = {"master_name": "mymaster"}


@app.task(name="double")
def double(number: int) -> int:
    return 2 * number


def start_worker(queues: str) -> subprocess.Popen[bytes]:
    return subprocess.Popen([sys.executable, "-m", "celery", "-A", "failover", "worker", "-c", "1", "-Q", queues], stdout=sys.stderr)


def require_results(tasks: list[AsyncResult], lost_max: int) -> None:
    deadline = time.monotonic() + 90
    while len(tasks) > lost_max:
        assert time.monotonic() < deadline, f"{len(tasks)} tasks are lost: {tasks}"
        time.sleep(0.2)
        tasks = [task for task in tasks if task.result != 42]


def main() -> None:
    stopping: list[bool] = []
    signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))
    os.environ.pop("NO_COLOR", None)  # Celery 5.2 takes its value for a boolean, and does not start with any other
    live: list[AsyncResult] = []
    backlog: list[AsyncResult] = []  # no worker takes these until all faults are over
    worker = start_worker("celery")
    try:
        while not stopping:
            if worker.poll() is not None:
                worker = start_worker("celery")
            try:
                backlog.append(double.apply_async([21], queue="backlog"))
                live.append(double.delay(21))
                result = live[-1].get(timeout=10)
            except Exception as error:  # a request that was under way when its node died
                print(repr(error), flush=True)
                continue
            assert result == 42, result
            print("done", flush=True)
            time.sleep(0.1)

        worker.terminate()
        worker.wait()
        worker = start_worker("celery,backlog")
        require_results(backlog, lost_max=0)
        require_results(live, lost_max=len(sys.argv[1:]))  # as with Redis, each kill may lose the task that the worker was popping
    finally:
        worker.terminate()
        worker.wait()


if __name__ == "__main__":
    main()
