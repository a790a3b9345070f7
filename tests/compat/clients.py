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
        self.sequences = {}  # by number
        self.unsaved = set()  # the numbers of the events that a crash may take
        self.pause = threading.RLock()
        super().__init__(host)

    def work(self):
        with self.pause:
            began = time.monotonic()
            number = self.sent + 1
            answer = self.host.ask("POST", "/v1/user-events",
                                   {"name": "number", "payload": str(number)})
            self.sequences[number] = answer["id"].partition(":")[2]
            if answer.get("unsaved"):
                self.unsaved.add(number)
            self.sent = number
        # On a busy machine it sends less often, so that it does not take the CPU from the agents.
        self.stopping.wait(min(max(0.05, 5 * (time.monotonic() - began)), 1))


class Reader(Worker):
    """Prints events to a file. If `muster events` ends with its agent, it starts again."""

    def __init__(self, host, name, *options):
        self.path = f"{host.folder}/{name}"
        self.options = options
        self.has_no_cursor = not any(each.startswith("--cursor") for each in options)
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

    def events(self):
        """The numbered events and the gaps of each sender, in order, without repetitions.

        After a crash, a reader with a cursor can get an event again. If the agent had not written
        it, it has a new id. The history of a data folder must have each event only once.
        """
        # The file grows. Read line by line, the rest of a half-written line would look like a line.
        with open(self.path, "rb") as file:
            events = [json.loads(line) for line in file.read().split(b"\n")[:-1]]
        found = {}
        for event in events:
            if event["type"] != "user" or event["name"] == "number":
                key = event["id"] if self.has_no_cursor else event.get("sequence", event["id"])
                found.setdefault(event["from"]["name"], {}).setdefault(key, event)
        return {name: list(each.values()) for name, each in found.items()}
