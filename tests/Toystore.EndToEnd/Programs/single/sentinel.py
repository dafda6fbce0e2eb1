# Counts with redis-py through Sentinel: python3 sentinel.py PORT...
# It prints a line for each ten, and fails if it gets a number twice or none for ten seconds.
import sys
import time

import redis

client = redis.Sentinel([("127.0.0.1", int(port)) for port in sys.argv[1:]]).master_for("mymaster")
last, count, deadline = 0, 0, time.monotonic() + 10
while True:
    time.sleep(0.02)
    try:
        number = client.incr("count:redis-py")
    except redis.RedisError:
        assert time.monotonic() < deadline
        continue
    assert number > last
    last, count, deadline = number, count + 1, time.monotonic() + 10
    if count % 10 == 0:
        print("done", flush=True)
