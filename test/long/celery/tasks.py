"""The Celery application of the tests. `python tasks.py FIRST END` sends the tasks with these numbers."""
import os
import sys
import time

from celery import Celery

app = Celery("tasks")
# The settings of the manual, with the addresses of the test.
exec(os.environ["TASKS_SETTINGS"])


@app.task(name="note")
def note(number):
    time.sleep(0.005)
    with open(os.environ["TASKS_DONE"], "a") as done:
        done.write(f"{number}\n")


if __name__ == "__main__":
    for number in range(int(sys.argv[1]), int(sys.argv[2])):
        note.delay(number)
