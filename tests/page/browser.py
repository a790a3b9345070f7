"""Drives Chromium through its DevTools protocol, over a pipe."""

import base64
import json
import os
import select
import shutil
import subprocess
import tempfile
import time

from tests.harness.agents import DEADLINE


class Browser:
    """One Chromium with one page. Use it in a `with` statement."""

    def __init__(self, program="chromium"):
        self.folder = tempfile.mkdtemp(prefix="muster-page-")
        to_browser, self.input = os.pipe()
        self.output, from_browser = os.pipe()
        # The browser reads from descriptor 3 and writes to 4.
        command = (f"exec 3<&{to_browser} 4>&{from_browser}; exec {program} --headless=new "
                   "--remote-debugging-pipe --no-sandbox --disable-gpu --disable-dev-shm-usage "
                   "--no-first-run --disable-background-networking --disable-extensions "
                   f"--hide-scrollbars --user-data-dir={self.folder} about:blank")
        with open(os.path.join(self.folder, "log"), "wb") as log:
            self.process = subprocess.Popen(
                ["bash", "-c", command], pass_fds=(to_browser, from_browser),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        os.close(to_browser)
        os.close(from_browser)
        self.buffer = b""
        self.number = 0
        self.session = None
        self.events = []
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        attached = self.call("Target.attachToTarget", targetId=target, flatten=True)
        self.session = attached["sessionId"]
        for domain in ("Page", "Runtime", "Log", "Network"):
            self.call(f"{domain}.enable")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        try:
            self.process.wait(10)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        os.close(self.input)
        os.close(self.output)
        shutil.rmtree(self.folder, ignore_errors=True)

    def read(self, until):
        """The next message."""
        while b"\0" not in self.buffer:
            ready, _, _ = select.select([self.output], [], [], max(0, until - time.monotonic()))
            data = os.read(self.output, 1 << 20) if ready else b""
            if not data:
                with open(os.path.join(self.folder, "log"), errors="replace") as log:
                    raise TimeoutError(f"the browser does not answer: {log.read()[-2000:]}")
            self.buffer += data
        message, self.buffer = self.buffer.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, **parameters):
        self.number += 1
        request = {"id": self.number, "method": method, "params": parameters}
        if self.session:
            request["sessionId"] = self.session
        data = json.dumps(request).encode() + b"\0"
        while data:
            data = data[os.write(self.input, data):]
        until = time.monotonic() + DEADLINE
        while True:
            message = self.read(until)
            if message.get("id") != self.number:
                self.events.append(message)
            elif "error" in message:
                raise RuntimeError(f"{method}: {message['error']}")
            else:
                return message["result"]

    def run(self, script):
        """The value of a JavaScript expression; promises are awaited."""
        answer = self.call("Runtime.evaluate", expression=script, returnByValue=True,
                           awaitPromise=True)
        if "exceptionDetails" in answer:
            raise RuntimeError(f"{script}: {answer['exceptionDetails']}")
        return answer["result"].get("value")

    def open(self, url):
        self.events.clear()
        self.call("Page.navigate", url=url)

    def press(self, key):
        """Types a character, or presses Tab or Enter."""
        code, text = {"Tab": (9, ""), "Enter": (13, "\r")}.get(key, (0, key))
        self.call("Input.dispatchKeyEvent", type="keyDown", key=key, text=text,
                  windowsVirtualKeyCode=code)
        self.call("Input.dispatchKeyEvent", type="keyUp", key=key, windowsVirtualKeyCode=code)

    def show(self, width=1200, height=760, scheme="light", scale=1):
        """Sets the size of the window, and the colours that the user prefers."""
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=scale, mobile=width < 600)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": scheme}])

    def picture(self, path, whole=False):
        data = self.call("Page.captureScreenshot", format="png", captureBeyondViewport=whole)
        with open(path, "wb") as file:
            file.write(base64.b64decode(data["data"]))

    def happened(self, method):
        """The parameters of the events of this kind since the page was opened."""
        self.run("1")  # reads what is on its way
        return [each["params"] for each in self.events if each["method"] == method]

    def complaints(self):
        """Exceptions, and errors on the console."""
        thrown = self.happened("Runtime.exceptionThrown")
        logged = [each["entry"] for each in self.happened("Log.entryAdded")]
        return [*thrown, *(each for each in logged if each["level"] == "error")]

    def wait(self, script, seconds=DEADLINE):
        """Waits until the expression is true, and returns it."""
        until = time.monotonic() + seconds
        while True:
            value = self.run(script)
            if value or time.monotonic() > until:
                return value
            time.sleep(0.05)
