"""Gives installed programs private copies of all their libraries but glibc."""

import os
import re
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

from startup import prelink, stub_definitions

GLIBC = {"ld-linux-x86-64", "libanl", "libc", "libdl", "libm", "libpthread", "libresolv", "librt", "libutil"}
# glibc loads it by this name, and a process must have only one unwinder.
UNWINDER = "libgcc_s.so.1"
# See storage/base/shared_library.h.
LOADED_ON_DEMAND = ["libcurl.so.4", "libedit.so.2", "libgssapi_krb5.so.2", "librdkafka.so.1"]
# Those of C++ have no such code in Skep. See on_demand.c.
BEHIND_STUBS = ["libarrow_s3", "libparquet"]
# Kerberos for Kafka, and the logins of MySQL and MariaDB. SetLibraryVariables names their directories.
PLUGINS = ["sasl2/libgssapiv2.so", "mariadb/plugin/caching_sha2_password.so", "mariadb/plugin/sha256_password.so",
           "mariadb/plugin/client_ed25519.so", "mariadb/plugin/dialog.so"]
# This ncurses cannot find the host's descriptions, because it names their directories differently.
TERMINALS = ["alacritty", "foot", "linux", "putty*", "rxvt*", "screen*", "tmux*", "vt100", "xterm*"]
# What replaces the environment's directories in the libraries' default paths; the first match counts. The host's plugins, and the
# files that configure them, are made for other versions of these libraries.
HOST_PATHS = {"/ssl": "/etc/skep/ssl", "/etc/gss": "/etc/skep/gss", "/etc": "/etc", "/var": "/var", "/lib": "/usr/lib/skep", "": "/usr"}


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def private_name(name: str) -> str:
    """The loader takes two libraries of one name for the same, and a Python process may have others of these."""
    return name if name == UNWINDER or name.startswith("libskep_") else "libskep_" + name.removeprefix("lib")


def stem_of(name: str) -> str:
    return name.replace("libskep_", "lib").partition(".so")[0]


def replace_paths(file: Path, prefix: Path) -> None:
    """Keeps the length of each C string, by padding it with zeros."""

    def replace(match: re.Match[bytes]) -> bytes:
        text = match[0]
        for old, new in HOST_PATHS.items():
            text = text.replace(f"{prefix}{old}".encode(), new.encode())
        return text.ljust(len(match[0]), b"\0")

    file.write_bytes(re.sub(re.escape(bytes(prefix)) + rb"[^\0]*", replace, file.read_bytes()))


def rename_versions(file: Path) -> None:
    """The symbol versions of the private C++ library would otherwise be taken for demands on the host's."""
    file.write_bytes(re.sub(rb"\0(GLIBCXX|CXXABI)_(?=\d)", lambda match: match[0].lower(), file.read_bytes()))


class Bundle:
    """The libraries in `directory`, which gets the missing ones from the conda environment `prefix`."""

    def __init__(self, directory: Path, prefix: Path, work: Path) -> None:
        self.directory, self.prefix, self.work = directory, prefix, work
        self.sources: set[Path] = set()  # the files that were taken from the environment
        self.renames = work / "symbols.txt"
        # The C++ library has symbols of which the loader allows one per process, and other modules use the host's older version.
        symbols = output_of("nm", "--dynamic", "--defined-only", "--format=just-symbols", prefix / "lib/libstdc++.so")
        names = {symbol.partition("@")[0] for symbol in symbols.split() if symbol.startswith("_")}
        self.renames.write_text("".join(f"{name} skep{name}\n" for name in sorted(names)))

        installed = [file.rename(directory / private_name(file.name)) for file in sorted(directory.glob("*.so*"))]
        self.names = {stem_of(file.name): file.name for file in installed}
        for file in installed:
            self.link(file)
        for name in LOADED_ON_DEMAND:
            self.add_library(name)
        for name in PLUGINS:
            self.copy([prefix / "lib" / name], directory / name)
        for file in (file for name in TERMINALS for file in prefix.glob(f"share/terminfo/*/{name}")):
            (target := directory / "terminfo" / file.parent.name).mkdir(parents=True, exist_ok=True)
            shutil.copy(file, target)

    def add_library(self, name: str) -> str:
        """Returns its name in the bundle."""
        stem = stem_of(name)
        if stem not in self.names:
            self.names[stem] = private_name(name)
            self.copy((self.prefix / "lib" / file for file in (name, f"mariadb/{name}")), self.directory / self.names[stem])
        return self.names[stem]

    def shorten_start(self, program: Path, others: Iterable[Path]) -> None:
        """Comes last. `others` are the other programs and the modules."""
        prelink([program, *others, *self.directory.rglob("*.so*")])
        late = [self.names[stem] for stem in BEHIND_STUBS]
        (self.work / "stubs.inc").write_text(stub_definitions(program, (self.directory / name for name in late)))
        stubs = self.directory / private_name("libon_demand.so")
        output_of(self.prefix / "bin/clang", "-shared", "-fPIC", "-O2", "-I", self.work, Path(__file__).with_name("on_demand.c"), "-ldl",
                  "-o", stubs)
        self.link(stubs)
        output_of("patchelf", "--replace-needed", late[0], stubs.name, program)
        # The loader searches the libraries in their order, and all of them use the C library.
        first = ["libpthread.so.0", "libc.so.6"]
        output_of("patchelf", *(word for name in late[1:] + first for word in ("--remove-needed", name)), program)
        for name in reversed(first):
            output_of("patchelf", "--add-needed", name, program)

    def copy(self, candidates: Iterable[Path], target: Path) -> None:
        source = next((file.resolve() for file in candidates if file.exists()), None)
        if source is None:
            raise SystemExit(f"{self.prefix} has no library for {target.name}; add its package to packages.toml")
        self.sources.add(source)
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, target)
        self.link(target)

    def link(self, file: Path) -> None:
        """Makes a program, module or library use the bundle."""
        file.chmod(0o755)
        if " .symtab " in output_of("readelf", "--sections", "--wide", file):
            output_of("strip", "--strip-unneeded", file)
        replace_paths(file, self.prefix)
        options = ["--set-soname", file.name] if file.parent == self.directory else []
        needed = [name for name in output_of("patchelf", "--print-needed", file).split() if stem_of(name) not in GLIBC]
        for name in needed:
            options += ["--replace-needed", name, self.add_library(name)]
        if "libstdc++" in map(stem_of, [file.name, *needed]):
            rename_versions(file)
            options += ["--rename-dynamic-symbols", str(self.renames)]
        # Unlike DT_RUNPATH, DT_RPATH comes before the user's LD_LIBRARY_PATH.
        path = "$ORIGIN" / Path(os.path.relpath(self.directory, file.parent))
        output_of("patchelf", "--force-rpath", "--set-rpath", path, *options, file)
