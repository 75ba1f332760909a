"""Does some of the dynamic loader's work in advance. Loading the libraries takes most of a short command's time.

As a program: startup.py NAMESPACE LIBRARY binds the library's references to its own symbols of that C++ namespace.
"""

import struct
import sys
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

SYMBOL, RELOCATION, SEGMENT = struct.Struct("<IBBHQQ"), struct.Struct("<QIIq"), struct.Struct("<IIQQQQQQ")
HEADER, SECTION = struct.Struct("<32xQQ8xH2xHH"), struct.Struct("<I20xQQ24x")
STT_OBJECT, STT_FUNC, SHN_LORESERVE = 1, 2, 0xFF00
R_X86_64_NONE, R_X86_64_64, R_X86_64_GLOB_DAT, R_X86_64_RELATIVE = 0, 1, 6, 8
PT_NULL, PT_LOAD, PF_X, PF_R = 0, 1, 1, 4
# Each library looks for these in all the others, in case the program uses gprof or transactional memory.
NEVER_DEFINED = {"__gmon_start__", "_ITM_registerTMCloneTable", "_ITM_deregisterTMCloneTable"}


class Symbol(NamedTuple):
    name: str
    kind: int
    is_defined: bool
    address: int


class Binary:
    """An ELF file for x86-64. Changes stay in memory until `save`."""

    def __init__(self, path: Path) -> None:
        self.path, self.data = path, bytearray(path.read_bytes())
        segments, sections, segment_count, section_count, names = HEADER.unpack_from(self.data)
        self.segments = range(segments, segments + segment_count * SEGMENT.size, SEGMENT.size)
        headers = [SECTION.unpack_from(self.data, sections + index * SECTION.size) for index in range(section_count)]
        self.sections = {self.text_at(headers[names][1] + name): range(start, start + size) for name, start, size in headers}
        self.symbols = [self.symbol_at(offset) for offset in self.sections[".dynsym"][::SYMBOL.size]]

    def symbol_at(self, offset: int) -> Symbol:
        name, info, _, section, address, _ = SYMBOL.unpack_from(self.data, offset)
        return Symbol(self.text_at(self.sections[".dynstr"].start + name), info & 15, 0 < section < SHN_LORESERVE, address)

    def text_at(self, offset: int) -> str:
        return self.data[offset:self.data.index(0, offset)].decode()

    def definitions(self) -> dict[str, Symbol]:
        return {symbol.name: symbol for symbol in self.symbols if symbol.is_defined}

    def bind_own_symbols(self, names: set[str]) -> None:
        for offset in self.sections.get(".rela.dyn", range(0))[::RELOCATION.size]:
            place, kind, index, addend = RELOCATION.unpack_from(self.data, offset)
            symbol = self.symbols[index]
            is_own = symbol.is_defined and symbol.kind in (STT_OBJECT, STT_FUNC) and symbol.name in names
            if is_own and kind in (R_X86_64_64, R_X86_64_GLOB_DAT):
                RELOCATION.pack_into(self.data, offset, place, R_X86_64_RELATIVE, 0, symbol.address + addend)
            elif kind == R_X86_64_GLOB_DAT and symbol.name in NEVER_DEFINED:
                RELOCATION.pack_into(self.data, offset, place, R_X86_64_NONE, 0, 0)

    def join_read_only_segments(self) -> None:
        """As the linker's `-z noseparate-code` does."""
        headers = {offset: SEGMENT.unpack_from(self.data, offset) for offset in self.segments}
        loads = [offset for offset, header in headers.items() if header[0] == PT_LOAD][:3]
        # Each must lie at its offset in the file.
        if [(headers[one][1], headers[one][3] - headers[one][2]) for one in loads] != [(PF_R, 0), (PF_R | PF_X, 0), (PF_R, 0)]:
            return
        _, _, start, _, _, _, _, alignment = headers[loads[0]]
        size = headers[loads[2]][2] + headers[loads[2]][5] - start
        SEGMENT.pack_into(self.data, loads[0], PT_LOAD, PF_R | PF_X, start, start, start, size, size, alignment)
        for offset in loads[1:]:
            SEGMENT.pack_into(self.data, offset, PT_NULL, *[0] * 7)

    def save(self) -> None:
        self.path.write_bytes(self.data)


def prelink(files: Iterable[Path]) -> None:
    """`files` are all programs and libraries of a package. If only one defines a symbol, the loader need not search for it."""
    binaries = list(map(Binary, files))
    counts = Counter(name for binary in binaries for name in binary.definitions())
    unique = {name for name, count in counts.items() if count == 1}
    for binary in binaries:
        binary.bind_own_symbols(unique)
        if "absl_" in binary.path.name:  # there are seventy, of a few pages each
            binary.join_read_only_segments()
        binary.save()


def stub_definitions(program: Path, libraries: Iterable[Path]) -> str:
    """The lines for on_demand.c that stand in for what the program uses of the libraries."""
    needed = {symbol.name for symbol in Binary(program).symbols if not symbol.is_defined}
    lines = []
    for library in libraries:
        for name, symbol in Binary(library).definitions().items():
            if name not in needed:
                continue
            if symbol.kind != STT_FUNC:
                raise SystemExit(f"{program.name} uses the variable {name}, so it cannot load {library.name} on demand")
            lines.append(f'STUB("{library.name}", "{name}")\n')
    return "".join(lines)


if __name__ == "__main__":
    library = Binary(Path(sys.argv[2]))
    library.bind_own_symbols({name for name in library.definitions() if sys.argv[1] in name})
    library.save()
