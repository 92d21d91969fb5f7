"""Runs a command for which one system call fails with EPERM, as under a container's seccomp profile.

without_call.py NAME COMMAND...
"""

import ctypes
import errno
import os
import platform
import struct
import sys

NUMBERS = {"pidfd_getfd": 438, "seccomp": 317 if platform.machine() == "x86_64" else 277}
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, MODE_FILTER = 22, 38, 2
LOAD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
FAIL, ALLOW = 0x5_0000, 0x7FFF_0000

program = [
    (LOAD, 0, 0, 0),
    (JUMP_IF_EQUAL, 0, 1, NUMBERS[sys.argv[1]]),
    (RETURN, 0, 0, FAIL | errno.EPERM),
    (RETURN, 0, 0, ALLOW),
]
instructions = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *instruction) for instruction in program))
prctl, zero = ctypes.CDLL(None).prctl, ctypes.c_ulong(0)
assert prctl(PR_SET_NO_NEW_PRIVS, ctypes.c_ulong(1), zero, zero, zero) == 0
header = struct.pack("HP", len(program), ctypes.addressof(instructions))
assert prctl(PR_SET_SECCOMP, ctypes.c_ulong(MODE_FILTER), header) == 0
os.execvp(sys.argv[2], sys.argv[2:])
