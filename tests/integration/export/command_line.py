"""Runs the command line that LOGBROKER names, against the broker in LOGBROKER_SERVERS."""

import os
import subprocess

PROGRAM = os.environ["LOGBROKER"]


def logbroker(*arguments, stdin="", exit_code=0):
    done = subprocess.run([PROGRAM, *map(str, arguments)], input=stdin.encode(), capture_output=True, timeout=300, check=False)
    assert done.returncode == exit_code, f"{arguments} ended with {done.returncode}: {done.stderr.decode()}"
    return done.stdout.decode()
