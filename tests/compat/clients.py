"""Programs that use an agent all the time: one sends events, one reads them."""

import json
import subprocess
import threading
import time


class Worker:
    """Works in a thread until it is stopped. stop() raises what went wrong there."""

    def __init__(self, host):
        self.host = host
        host.workers.append(self)
        self.stopping = threading.Event()
        self.error = None
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        try:
            while not self.stopping.is_set():
                self.work()
        except Exception as error:
            self.error = error

    def stop(self):
        self.stopping.set()
        self.thread.join()
        if self.error:
            raise self.error


class Sender(Worker):
    """Sends the events 1, 2, 3 and so on. It waits while somebody holds `pause`."""

    def __init__(self, host):
        self.sent = 0
        self.pause = threading.Lock()
        super().__init__(host)

    def work(self):
        with self.pause:
            began = time.monotonic()
            self.host.ask("POST", "/v1/user-events",
                          {"name": "number", "payload": str(self.sent + 1)})
            self.sent += 1
        # On a busy machine it sends less often, so that it does not take the CPU from the agents.
        self.stopping.wait(min(max(0.05, 5 * (time.monotonic() - began)), 1))


class Reader(Worker):
    """Prints events to a file. If `muster events` ends with its agent, it starts again."""

    def __init__(self, host, name, *options):
        self.path = f"{host.folder}/{name}"
        self.options = options
        with open(self.path, "wb"):
            pass  # so that it can be read from now on
        super().__init__(host)

    def work(self):
        command = self.host.command("events", "--type=user", "-o", "jsonl", *self.options)
        with open(self.path, "ab") as output, open(f"{self.path}.log", "ab") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=log)
            while process.poll() is None and not self.stopping.wait(0.1):
                pass
            process.kill()
            process.wait()
        self.stopping.wait(0.1)

    def numbers(self):
        """What came from each sender, in order. A gap counts as 0.

        After its agent was killed, a reader can get an event again. It then has the same id.
        """
        # The file grows. Read line by line, the rest of a half-written line would look like a line.
        with open(self.path, "rb") as file:
            events = [json.loads(line) for line in file.read().split(b"\n")[:-1]]
        found = {}
        for event in {event["id"]: event for event in events}.values():
            if event["type"] != "user" or event["name"] == "number":
                found.setdefault(event["from"]["name"], []).append(int(event.get("payload", 0)))
        return found
