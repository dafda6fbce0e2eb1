"""Measures the memory and disk that a key takes, on a new node for each kind of key. Needs redis-py.

    python3 bench/key-sizes.py src/Toystore.Cli/bin/Release/publish/toystore.dll
"""
import contextlib
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

import redis

KEYS = 100_000
BATCH = 200


def small_string(pipeline, key):
    pipeline.set(key, os.urandom(100))


def small_hash(pipeline, key):
    pipeline.hset(key, mapping={f"field{number}": os.urandom(20) for number in range(5)})


def cache_entry(pipeline, key):  # as AddStackExchangeRedisCache writes it
    pipeline.hset(key, mapping={"absexp": -1, "sldexp": 36_000_000_000, "data": os.urandom(1024)})
    pipeline.expire(key, 3600)


def free_ports(count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


@contextlib.contextmanager
def node(directory, http, resp, peer):
    flags = f"--http 127.0.0.1:{http} --redis 127.0.0.1:{resp} --peer 127.0.0.1:{peer} --durability os --request-timeout 30s"
    flags += " --record-cache 512 --block-cache 64 --log-level Error"
    with subprocess.Popen(["dotnet", sys.argv[1], "serve", "--data", directory, *flags.split()]) as process:
        try:
            while process.poll() is None:
                with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{http}/health/writable"):
                    break
                time.sleep(0.2)
            yield
        finally:
            process.terminate()


def metric(http, name):
    with urllib.request.urlopen(f"http://127.0.0.1:{http}/metrics") as page:
        return float(re.search(rf"(?m)^{name}(?:{{.*}})? (\S+)", page.read().decode())[1])


def disk_bytes(directory):
    return sum(file.stat().st_blocks * 512 for file in pathlib.Path(directory).rglob("*"))


for write in (small_string, small_hash, cache_entry):
    http, resp, peer = free_ports(3)
    with tempfile.TemporaryDirectory() as directory:
        with node(directory, http, resp, peer):
            pipeline = redis.Redis("127.0.0.1", resp).pipeline(transaction=False)
            for _ in range(KEYS // BATCH):
                for _ in range(BATCH):
                    write(pipeline, "key:" + os.urandom(16).hex())
                pipeline.execute()
            cached = metric(http, "toystore_store_cache_records_bytes")
            resident = metric(http, "dotnet_process_memory_working_set_bytes")
        with node(directory, http, resp, peer):  # a restart turns the log into sorted files
            restarted = metric(http, "dotnet_process_memory_working_set_bytes")
        print(
            f"{write.__name__}: {disk_bytes(directory) / KEYS:.0f} B of disk and {cached / KEYS:.0f} B of record cache per key;",
            f"{resident / 2**20:.0f} MiB resident, {restarted / 2**20:.0f} MiB after a restart",
            flush=True,
        )
