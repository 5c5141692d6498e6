"""kills.py TOPIC URL SEED RUNS [ENDPOINT]: exports are killed at random, two at a time, while the topic is written and compacted.

Each record's value is its partition's count of records so far, which is also its offset. Every other record has a key of its own, which
compaction keeps. So no offset may be in two files, and none of those records may be missing.
"""

import json
import subprocess
import sys
import threading
import time
from collections import Counter
from random import Random

import pyarrow.dataset
import pyarrow.fs
from command_line import PROGRAM, logbroker

PARTITIONS = 3
REPEATED_KEYS = 50
COMPACTION = ["cleanup.policy=compact", "segment.ms=200", "min.cleanable.dirty.ratio=0.01", "max.compaction.lag.ms=200"]


class Writer(threading.Thread):
    def __init__(self, topic):
        super().__init__(daemon=True)
        self.topic = topic
        self.count = 0
        self.is_stopped = threading.Event()
        self.exit_code = None

    def run(self):
        command = [PROGRAM, "produce", self.topic, "-i", "jsonl", "--keep-partitions", "-q"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, text=True) as producer:
            while not self.is_stopped.wait(0.02):
                for _ in range(10):
                    key = f"own-{self.count}" if self.count % 2 else f"repeated-{self.count % REPEATED_KEYS}"
                    for partition in range(PARTITIONS):
                        producer.stdin.write(json.dumps({"partition": partition, "key": key, "value": str(self.count)}) + "\n")
                    self.count += 1
                producer.stdin.flush()
        self.exit_code = producer.returncode


def list_files(filesystem, path):
    return [f.path for f in filesystem.get_file_info(pyarrow.fs.FileSelector(path, allow_not_found=True)) if f.path.endswith(".parquet")]


def kill_pair(export, random, count_files):
    """Kills two runs soon after a drawn number of new files. Their files end at different offsets, so they keep losing to each other."""
    sizes = random.choices(["2KiB", "5KiB", "17KiB"], k=2)
    runs = [subprocess.Popen([PROGRAM, *export, "-q", "--follow", "--file-age", "50ms", "--file-size", size]) for size in sizes]
    try:
        deadline = time.monotonic() + 120
        for run in runs:
            wanted = count_files() + random.choice([0, 1, 3, 10])
            while count_files() < wanted and run.poll() is None:
                assert time.monotonic() < deadline, "the runs store no files"
                time.sleep(0.01)
            time.sleep(random.random() * 0.1)
            assert run.poll() is None, f"a run ended by itself, with {run.returncode}"
            run.kill()
    finally:
        for run in runs:
            run.kill()
            run.wait()


def main(topic, url, seed, runs, endpoint):
    filesystem = pyarrow.fs.S3FileSystem(endpoint_override=endpoint, region="us-east-1") if endpoint else pyarrow.fs.LocalFileSystem()
    path = url.removeprefix("s3://")
    export = ["topic", "export", topic, url, *(["--endpoint", endpoint] if endpoint else [])]
    logbroker("topic", "create", topic, "--partitions", PARTITIONS, *(word for setting in COMPACTION for word in ["--config", setting]))
    writer = Writer(topic)
    writer.start()
    random = Random(seed)
    for _ in range(runs // 2):
        kill_pair(export, random, lambda: len(list_files(filesystem, path)))
    writer.is_stopped.set()
    writer.join()
    assert writer.exit_code == 0
    logbroker(*export)

    rows = pyarrow.dataset.dataset(path, filesystem=filesystem, format="parquet").to_table().to_pylist()
    assert all(int(row["_value"]) == row["_offset"] for row in rows)
    exported = Counter((row["_partition"], row["_offset"]) for row in rows)
    assert max(exported.values()) == 1, f"exported twice: {[place for place, count in exported.items() if count > 1][:10]}"
    kept = {tuple(map(int, line.split())) for line in logbroker("consume", topic, "-f", "%p %o\\n").splitlines()}
    assert len(kept) < PARTITIONS * writer.count, "nothing was compacted"
    assert kept >= {(partition, offset) for partition in range(PARTITIONS) for offset in range(1, writer.count, 2)}
    assert kept <= exported.keys(), f"missing: {sorted(kept - exported.keys())[:10]}"
    print(f"{len(rows)} rows in {len(list_files(filesystem, path))} files; compaction left {len(kept)} of {PARTITIONS * writer.count}")


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4]), sys.argv[5] if len(sys.argv) > 5 else None)
