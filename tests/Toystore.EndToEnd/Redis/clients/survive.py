# Does with redis-py what survive.js does with others, after a look at messages, and at all commands that its cluster
# client has for several keys: python3 survive.py PORT...
import signal
import sys
import time

from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import RedisClusterException, RedisError

is_over = False


def end(*_):
    global is_over
    is_over = True


def connect():
    return RedisCluster(startup_nodes=[ClusterNode("127.0.0.1", int(port)) for port in sys.argv[1:]], decode_responses=True)


def insist(run):
    global client
    last = time.monotonic() + 10
    while True:
        try:
            return run()
        except (RedisError, RedisClusterException) as error:
            if time.monotonic() > last:
                raise
            time.sleep(0.02)
            if isinstance(error, RedisClusterException):  # before 4.4 a client is of no use after that (redis-py, pull request 2377)
                client = None
                while client is None:
                    try:
                        client = connect()
                    except RedisClusterException:
                        time.sleep(0.02)


signal.signal(signal.SIGTERM, end)
client = connect()
keys = [f"redis-py:{i}" for i in range(100)]
client.mset_nonatomic({key: key for key in keys})
assert client.mget_nonatomic(keys) == keys
assert sorted(client.scan_iter("redis-py:*")) == sorted(keys)
pipeline = client.pipeline()
for key in keys:
    pipeline.get(key)
assert pipeline.execute() == keys
assert client.delete(*keys) == 100
listener = client.pubsub()
listener.subscribe("redis-py:news")
assert listener.get_message(timeout=60)["type"] == "subscribe"
client.publish("redis-py:news", "hello")
assert listener.get_message(timeout=60)["data"] == "hello"
listener.close()

number = 0
while not is_over:
    number += 1
    insist(lambda: client.set("count:redis-py", number))
    assert insist(lambda: client.get("count:redis-py")) == str(number)
