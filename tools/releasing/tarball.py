"""Writes .tar.gz files whose bytes do not depend on who makes them, and when."""

import gzip
import tarfile
from pathlib import Path


def write(folder: Path, file: Path, date: int, top: str = "") -> Path:
    """The file unpacks into the directory `top`, by default its name without .tar.gz."""
    def plain(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = "root"
        entry.mtime = date
        entry.mode = 0o755 if entry.mode & 0o100 else 0o644
        return entry

    with gzip.GzipFile(file, "wb", compresslevel=6, mtime=0) as packed:
        with tarfile.TarFile(fileobj=packed, mode="w", format=tarfile.GNU_FORMAT) as tar:
            tar.add(folder, top or file.name.removesuffix(".tar.gz"), filter=plain)
    return file
