"""ext4 on a disk that has a write cache and slow flushes, and that can lose power.

A child process serves the image through FUSE, as the backing file of a loop device. A write reaches
the image only with the next flush. A power cut keeps a random part of the writes since then.
It needs root, /dev/fuse, and a mount namespace of the test.
"""

import ctypes
import errno
import mmap
import os
import random
import signal
import struct
import subprocess
import sys
import time

SIZE = 32 << 20
WRITE_MAX = 128 << 10
SLOW_DOWN, CUT = signal.SIGUSR1, signal.SIGUSR2

# From <linux/fuse.h> and <sched.h>.
GETATTR, OPEN, READ, WRITE, FSYNC, INIT = 3, 14, 15, 16, 20, 26
WITHOUT_REPLY = (2, 36, 42)  # FORGET, INTERRUPT, BATCH_FORGET
BIG_WRITES, DIRECT_IO, CLONE_NEWNS = 32, 1, 0x20000
HEADER_BYTES = WRITE_IN_BYTES = 40


class VolatileDisk:
    def __init__(self, directory: str) -> None:
        self.directory = directory
        self._image, self._device = f"{directory}.image", f"{directory}.device"
        self._server: subprocess.Popen[bytes] | None = None
        os.mkdir(directory)
        os.mknod(self._device)
        subprocess.check_output(["mkfs.ext4", "-q", "-b4096", "-Elazy_itable_init=0", self._image,
                                 f"{SIZE >> 10}k"])

    def mount(self, flush_seconds: float, seed: int) -> None:
        """Flushes take that long only after slow_down()."""
        self._server = subprocess.Popen(
            [sys.executable, __file__, self._image, self._device, str(flush_seconds), str(seed)],
            stdout=subprocess.PIPE)
        with self._server.stdout as output:
            assert output.readline(), "cannot serve the disk; this test needs /dev/fuse"
        subprocess.check_call(["mount", "-text4", "-oloop", self._device, self.directory])

    def slow_down(self) -> None:
        self._server.send_signal(SLOW_DOWN)

    def cut_power(self) -> None:
        """Later writes appear to succeed, but the next mount() does not find them."""
        self._server.send_signal(CUT)

    def unmount(self) -> None:
        if self._server:
            subprocess.call(["umount", "-l", self.directory, self._device])
            self._server.kill()
            self._server.wait()
            self._server = None


class _Server:
    def __init__(self, image: str, flush_seconds: float, seed: int) -> None:
        self.image = os.open(image, os.O_RDWR)
        self.cache = mmap.mmap(self.image, SIZE, mmap.MAP_PRIVATE)
        self.unflushed: list[tuple[bytes, int]] = []
        self.flush_seconds, self.draw = flush_seconds, random.Random(seed)
        self.has_power = True
        signal.pthread_sigmask(signal.SIG_BLOCK, (SLOW_DOWN, CUT))

    def persist(self, share: float) -> None:
        for data, offset in self.unflushed:
            if self.has_power and self.draw.random() < share:
                os.pwrite(self.image, data, offset)
        self.unflushed.clear()

    def check_power(self) -> None:
        if CUT in signal.sigpending():
            self.persist(self.draw.choice((0, 0.5, 1)))
            self.has_power = False

    def respond(self, operation: int, body: bytes) -> bytes | None:
        """Returns None if the operation is not supported."""
        self.check_power()
        if operation in (READ, WRITE):
            offset, size = struct.unpack_from("8xQI", body)
            if operation == READ:
                return self.cache[offset:offset + size]
            self.cache[offset:offset + size] = data = body[WRITE_IN_BYTES:]
            self.unflushed.append((data, offset))
            return struct.pack("I4x", size)
        if operation == FSYNC:
            if self.has_power and SLOW_DOWN in signal.sigpending():
                time.sleep(self.flush_seconds)
            self.check_power()
            self.persist(1)
            return b""
        return {
            INIT: struct.pack("II4xI4xI", 7, 22, BIG_WRITES, WRITE_MAX),  # protocol 7.22
            # Seconds of validity, inode, size, mode and links.
            GETATTR: struct.pack("Q8xQQ44xII20x", 3600, 1, SIZE, 0o100600, 1),
            OPEN: struct.pack("8xI4x", DIRECT_IO),
        }.get(operation)

    def serve(self, device: str) -> None:
        fuse, libc = os.open("/dev/fuse", os.O_RDWR), ctypes.CDLL(None, use_errno=True)
        options = f"fd={fuse},rootmode=100600,user_id=0,group_id=0".encode()
        # As the last process of a killed test, it would otherwise unmount ext4 and wait for itself.
        if libc.mount(b"disk", device.encode(), b"fuse", 0, options) or libc.unshare(CLONE_NEWNS):
            sys.exit(f"cannot mount {device}: {os.strerror(ctypes.get_errno())}")
        print("mounted", flush=True)
        while request := os.read(fuse, 2 * WRITE_MAX):
            operation, number = struct.unpack_from("4xIQ", request)
            if operation not in WITHOUT_REPLY:
                reply = self.respond(operation, request[HEADER_BYTES:])
                error, body = (-errno.ENOSYS, b"") if reply is None else (0, reply)
                os.write(fuse, struct.pack("IiQ", 16 + len(body), error, number) + body)


if __name__ == "__main__":
    _Server(sys.argv[1], float(sys.argv[3]), int(sys.argv[4])).serve(sys.argv[2])
