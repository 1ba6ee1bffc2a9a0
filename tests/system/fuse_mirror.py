# SPDX-License-Identifier: AGPL-3.0-or-later
"""A FUSE mount of a directory, with the weaknesses of several file systems at once.

All directories have one inode number, as Btrfs subvolumes over NFS do. There is no change time, as on exFAT, and
neither RENAME_NOREPLACE nor hard links. inotify misses changes to the source. It can hang or die, as a NAS does.
A file with the sticky bit gives read errors, as a rotten one does on ZFS."""
import errno
import os
import signal
import stat
import subprocess
import sys

import fusepy
import pytest
from kadenza import wait_until


class Operations(fusepy.Operations):
    """On the working directory."""

    use_ns = True
    link = getxattr = listxattr = None
    flush = None  # the kernel would wait for it at a close even after SIGKILL
    chmod, chown, mkdir, open, rmdir, unlink = os.chmod, os.chown, os.mkdir, os.open, os.rmdir, os.unlink

    def __call__(self, operation, path, *arguments):
        return super().__call__(operation, f".{path}", *arguments)

    def getattr(self, path, _=None):
        status = os.stat(path)
        return {"st_mode": status.st_mode, "st_size": status.st_size, "st_nlink": 1, "st_mtime": status.st_mtime_ns,
                "st_ctime": status.st_mtime_ns, "st_ino": 256 if os.path.isdir(path) else status.st_ino}

    def readdir(self, path, _):
        return [".", "..", *os.listdir(path)]

    def create(self, path, mode):
        return os.open(path, os.O_RDWR | os.O_CREAT, mode)

    def read(self, _, size, offset, file):
        if os.fstat(file).st_mode & stat.S_ISVTX:
            raise fusepy.FuseOSError(errno.EIO)
        return os.pread(file, size, offset)

    def write(self, _, data, offset, file):
        return os.pwrite(file, data, offset)

    def truncate(self, path, size, _=None):
        os.truncate(path, size)

    def release(self, _, file):
        os.close(file)

    def rename(self, path, target):
        os.rename(path, f".{target}")

    def utimens(self, path, times):
        os.utime(path, ns=times)


class FuseMirror:
    def __init__(self, source, path):
        self.source, self.path, self.servers = source, path, []
        source.mkdir()
        path.mkdir(parents=True)

    def mount(self, *flags):
        server = subprocess.Popen([sys.executable, __file__, self.path, *flags], cwd=self.source)
        self.servers.append(server)
        wait_until(lambda: server.poll() is not None or self.path.is_mount(), "FUSE is mounted")
        if server.returncode is not None:
            pytest.skip("FUSE cannot be mounted. Run the tests as root, with /dev/fuse.")

    def hang(self):
        self.servers[-1].send_signal(signal.SIGSTOP)

    def die(self):
        self.servers[-1].kill()
        self.servers[-1].wait()

    def unmount(self):
        subprocess.run(["umount", "--lazy", "--no-canonicalize", "--internal-only", self.path], capture_output=True)

    def close(self):
        for server in self.servers:
            server.kill()
            server.wait()
        self.unmount()


if __name__ == "__main__":
    fusepy.FUSE(Operations(), sys.argv[1], foreground=True, nothreads=True, use_ino=True,
                attr_timeout=0, entry_timeout=0, **dict.fromkeys(sys.argv[2:], True))
