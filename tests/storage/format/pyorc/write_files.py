"""write_files.py DIRECTORY COUNT: COUNT files of pyorc (the C++ library of Apache ORC) with random columns and rows."""
import datetime
import decimal
import random
import sys
import zoneinfo

import pyorc

ZONES = ["UTC", "UTC", "America/Los_Angeles", "Asia/Tokyo", "Asia/Kolkata"]
INTEGERS = {"tinyint": 8, "smallint": 16, "int": 32, "bigint": 64}


class RawTimestamp(pyorc.converters.ORCConverter):
    """Seconds and nanoseconds as they are."""

    @staticmethod
    def from_orc(*_):
        raise NotImplementedError

    @staticmethod
    def to_orc(value, _zone):
        return value


class Integers:
    """One distribution for a column: runs, near-runs, outliers and extremes."""

    def __init__(self, rng, bits):
        self.rng, self.bits = rng, bits
        self.shape = rng.randrange(7)
        self.last, self.step = self.draw(), rng.randint(-2, 2)

    def draw(self):
        return self.narrow(self.rng.getrandbits(1 + self.rng.randrange(self.bits)))

    def narrow(self, value):
        half = 1 << (self.bits - 1)
        return (value + half) % (2 * half) - half

    def __call__(self):
        rare = self.rng.randrange(30) == 0
        if self.shape == 1 or self.shape == 2 and not rare:
            self.last = self.narrow(self.last + self.step)
        elif self.shape == 3:
            self.last = self.draw() if rare else self.rng.randrange(100)
        elif self.shape == 4:
            self.last = self.rng.choice([-1 << (self.bits - 1), (1 << (self.bits - 1)) - 1])
        elif self.shape > 4 or rare:
            self.last = self.draw()
        return self.last


def text(rng, most):
    if most > 20 and rng.randrange(300) == 0:
        most = 70000  # more than a block
    return "".join(rng.choices("aZ0 é日😀\"\\\n", k=rng.randrange(most + 1)))


def timestamp(rng):
    # The years that all know the zones' rules of; not the last second before 1970, which ORC cannot store.
    seconds = rng.choice([rng.randrange(-2 * 10**9, -1), rng.randrange(0, 2 * 10**9), rng.randrange(0, 100)])
    return seconds, rng.choice([0, rng.randrange(1000) * 10**6, rng.randrange(10**9)])


def column(rng, depth):
    """The type's text and a function that draws a value of it."""
    kind = rng.randrange(19 if depth else 15)
    if kind < 4:
        name = list(INTEGERS)[kind]
        return name, Integers(rng, INTEGERS[name])
    if kind == 4:
        return "boolean", lambda: rng.randrange(3) == 0
    if kind in (5, 6):
        specials = [-0.0, 0.0, float("nan"), float("inf"), -float("inf")]
        reals = lambda: rng.choice(specials) if rng.randrange(9) == 0 else rng.randrange(-1000, 1000) / 8
        return ("float", "double")[kind - 5], reals
    if kind in (7, 8):
        few = [text(rng, 40) for _ in range(1 + rng.randrange(20))]
        return "string", (lambda: rng.choice(few)) if kind == 7 else (lambda: text(rng, 40))
    if kind == 9:
        return "char(6)", lambda: text(rng, 6)
    if kind == 10:
        return "varchar(9)", lambda: text(rng, 9)
    if kind == 11:
        return "binary", lambda: rng.randbytes(rng.randrange(12))
    if kind == 12:
        return "date", lambda: datetime.date(1, 1, 1) + datetime.timedelta(days=rng.randrange(3652059))
    if kind == 13:
        return rng.choice(["timestamp", "timestamp with local time zone"]), lambda: timestamp(rng)
    if kind == 14:
        precision = rng.randint(1, 38)
        scale = rng.randint(0, precision)
        most = 10**precision - 1
        exact = lambda: decimal.Decimal(rng.randint(-most, most) >> rng.randrange(120)).scaleb(-scale)
        return "decimal(%d,%d)" % (precision, scale), exact
    children = [nullable(rng, depth - 1) for _ in range(1 + rng.randrange(3))]
    name, draw = children[0]
    if kind == 15:
        return "array<%s>" % name, lambda: [draw() for _ in range(rng.randrange(4))]
    if kind == 16:
        return "map<int,%s>" % name, lambda: {rng.randrange(99): draw() for _ in range(rng.randrange(4))}
    if kind == 17:
        fields = ",".join("m%d:%s" % (i, child[0]) for i, child in enumerate(children))
        return "struct<%s>" % fields, lambda: tuple(child[1]() for child in children)
    # Of a union's values pyorc finds the tag by their type.
    return "uniontype<bigint,string>", lambda: rng.choice([rng.getrandbits(40), text(rng, 9)])


def nullable(rng, depth):
    # For a union that is null, or lies in something that is, pyorc stores values of its members, and its own seeks miss.
    name, draw = column(rng, depth)
    one_in = rng.choice([0, 0, 3, 200])
    if one_in == 0 or "uniontype" in name:
        return name, draw
    return name, lambda: None if rng.randrange(one_in) == 0 else draw()


def write(path, seed):
    rng = random.Random(seed)
    columns = [nullable(rng, 2) for _ in range(1 + rng.randrange(5))]
    schema = "struct<%s>" % ",".join("c%d:%s" % (i, name) for i, (name, _) in enumerate(columns))
    converters = {pyorc.TypeKind.TIMESTAMP: RawTimestamp, pyorc.TypeKind.TIMESTAMP_INSTANT: RawTimestamp}
    with open(path, "wb") as file:
        writer = pyorc.Writer(
            file,
            schema,
            batch_size=1 + rng.randrange(500),
            stripe_size=1 + rng.randrange(20000),
            row_index_stride=rng.choice([0, 10, 100, 1000]),
            compression=pyorc.CompressionKind(rng.choice([0, 1, 2, 4, 5])),
            compression_strategy=pyorc.CompressionStrategy(rng.randrange(2)),
            compression_block_size=rng.choice([1 << 10, 1 << 16]),
            bloom_filter_columns=[c for c in range(1, 1 + len(columns)) if rng.randrange(3) == 0],
            timezone=zoneinfo.ZoneInfo(rng.choice(ZONES)),
            converters=converters,
            dict_key_size_threshold=rng.choice([0.0, 0.8, 1.0]),
            memory_block_size=1 << 10,
        )
        for _ in range(rng.randrange(3000 if seed % 200 == 0 else 60)):
            writer.write(tuple(draw() for _, draw in columns))
        writer.close()


def main():
    for seed in range(int(sys.argv[2])):
        write("%s/%d.orc" % (sys.argv[1], seed), seed)


if __name__ == "__main__":
    main()
