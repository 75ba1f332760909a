"""Random statements of SQLAlchemy Core. One seed gives the same statement for Skep and for its judge, SQLite."""

import datetime
import operator
import random

import sqlalchemy as sa
from sqlalchemy.sql.expression import Grouping

TYPES = {"id": sa.BigInteger, "n": sa.BigInteger, "m": sa.Integer, "s": sa.String, "flag": sa.Boolean, "at": sa.DateTime}
VALUES = {
    int: range(-4, 8),
    str: ["", "a", "A", "ab", "b_", "50%", "it's", "a\\b", "/", "?", "-- x", "${x}", "%(a)s"],
    bool: [True, False],
    datetime.datetime: [datetime.datetime(2026, 1, 2), datetime.datetime(2026, 1, 2, 3, 4, 5, 6), datetime.datetime(1999, 12, 31, 23)],
}
COLUMNS = {int: ["id", "n", "m"], str: ["s"], bool: ["flag"], datetime.datetime: ["at"]}
COMPARISONS = [operator.eq, operator.ne, operator.lt, operator.le, operator.gt, operator.ge,
               lambda a, b: a.is_distinct_from(b), lambda a, b: a.is_not_distinct_from(b)]
SEARCHES = ["contains", "startswith", "endswith", "icontains", "istartswith", "iendswith"]


def make_table(name, schema=None):
    return sa.Table(name, sa.MetaData(), *(sa.Column(*column) for column in TYPES.items()), schema=schema)


# A copy of the table that a statement writes, because in SQLite a subquery can see the rows that its UPDATE has changed.
BEFORE = make_table("before")


def make_rows(chance, first_id, count):
    kinds = {name: kind for kind, names in COLUMNS.items() for name in names}
    return [{name: chance.choice(VALUES[kind]) if chance.random() < 0.85 else None for name, kind in kinds.items()} | {"id": first_id + k}
            for k in range(count)]


class Generator:
    """For the judge, every operation is in parentheses, so that its result does not depend on anyone's rules of precedence."""

    def __init__(self, seed, tables, is_judge):
        self.chance = random.Random(seed)
        self.tables = tables
        self.is_judge = is_judge
        self.pick = self.chance.choice
        self.target = None

    def one_of(self, *makers):
        return self.pick(makers)()

    def parameter(self, kind):
        value = self.pick(VALUES[kind])
        is_inline = self.chance.random() < 0.2
        return sa.literal(value, TYPES[COLUMNS[kind][0]], literal_execute=is_inline and not self.is_judge)

    def value(self, kind, scope, depth):
        if depth <= 0 or self.chance.random() < 0.1:
            return self.pick(scope).c[self.pick(COLUMNS[kind])] if self.chance.random() < 0.65 else self.parameter(kind)

        def operand(of=kind):
            return self.value(of, scope, depth - 1)

        own = {int: self.number, str: self.text, bool: self.condition}.get(kind)
        made = own(operand, scope, depth - 1) if own and self.chance.random() < 0.85 else self.one_of(
            lambda: sa.case((operand(bool), operand()), else_=operand()),
            lambda: sa.case({1: operand(), 2: operand()}, value=operand(int)),
            lambda: sa.func.coalesce(operand(), operand()),
            lambda: operand().label(None),
            lambda: sa.type_coerce(operand(), TYPES[COLUMNS[kind][0]]),
            lambda: self.subquery(scope, depth - 1, lambda table: sa.func.max(table.c[COLUMNS[kind][-1]])).scalar_subquery())
        return Grouping(made) if self.is_judge and not isinstance(made, sa.Label) else made

    def number(self, operand, scope, depth):
        def small():
            return sa.cast(operand(), sa.BigInteger) % 7

        return self.one_of(
            *(lambda apply=apply: apply(operand(), operand()) for apply in (operator.add, operator.sub, operator.mod)),
            *(lambda name=name: getattr(operand(), f"bitwise_{name}")(operand()) for name in ("and", "or")),
            # SQLAlchemy's own exclusive or for SQLite lacks parentheses.
            lambda: (sa.func.xor(operand(), operand(), type_=sa.Integer) if self.is_judge else operand().bitwise_xor(operand())),
            *(lambda name=name: getattr(operand(), f"bitwise_{name}")(self.pick(range(4))) for name in ("lshift", "rshift")),
            lambda: operand() * operand(),
            lambda: small() * small(),
            lambda: (sa.func.floor_divide(operand(), operand(), type_=sa.Integer) if self.is_judge else operand() // operand()),
            lambda: operand().op("&", return_type=sa.Integer)(operand()),
            lambda: -operand(),
            lambda: operand().bitwise_not(),
            lambda: sa.func.abs(operand(), type_=sa.Integer),
            lambda: sa.func.char_length(operand(str)),
            lambda: sa.cast(operand(bool), sa.Integer),
            lambda: sa.extract(self.pick(["year", "month", "day", "hour"]), operand(datetime.datetime)))

    def text(self, operand, scope, depth):
        return self.one_of(
            lambda: operand() + operand(),
            lambda: operand().concat(operand(int)),
            lambda: sa.func.lower(operand(), type_=sa.String),
            lambda: sa.cast(operand(int), sa.String))

    def condition(self, operand, scope, depth):
        kind = self.pick([int, int, *VALUES])
        some = [self.pick(VALUES[kind]) for _ in range(self.pick(range(4)))]
        return self.one_of(
            *[lambda: self.pick(COMPARISONS)(operand(kind), operand(kind))] * 4,
            lambda: operand(int) / operand(int) > operand(int),
            lambda: sa.and_(operand(), operand()),
            lambda: sa.or_(operand(), operand()),
            *[lambda: ~operand()] * 3,
            lambda: getattr(operand(kind), self.pick(["is_", "is_not"]))(None),
            lambda: getattr(operand(), self.pick(["is_", "is_not"]))(self.pick(VALUES[bool])),
            lambda: operand(kind).between(operand(kind), operand(kind)),
            lambda: getattr(operand(kind), self.pick(["in_", "not_in"]))(some),
            lambda: operand(kind).in_([operand(kind), operand(kind)]),
            lambda: sa.tuple_(operand(int), operand(str)).in_([(1, "a"), (2, "ab")]),
            lambda: operand(kind).in_(self.subquery(scope, depth, lambda table: table.c[COLUMNS[kind][-1]])),
            lambda: self.subquery(scope, depth, lambda table: table.c.id).exists(),
            lambda: getattr(operand(str), self.pick(["like", "ilike", "not_like"]))(self.pick(["a%", "_", "%b%", "%'%"])),
            lambda: operand(str).like(self.pick(["%/%", "b/_", "//", "a\\%"]), escape="/"),
            lambda: getattr(operand(str), self.pick(SEARCHES))(self.pick(VALUES[str]), autoescape=True),
            lambda: operand(str).regexp_match(self.pick(["^a", "[0-9]$", "b."])))

    def source(self, scope):
        """A table that no enclosing query has, or else an alias."""
        table = self.pick(self.tables)
        is_alias = self.chance.random() < 0.15 or table in scope
        if self.is_judge and table is self.target:
            return BEFORE.alias()
        return table.alias() if is_alias else table

    def subquery(self, scope, depth, column):
        table = self.source(scope)
        is_linked = table.c[self.pick(COLUMNS[int])] == self.pick(scope).c[self.pick(COLUMNS[int])]
        where = self.one_of(lambda: is_linked, lambda: self.value(bool, [table, *scope], min(depth, 1)))
        return sa.select(column(table)).select_from(table).where(where).correlate(*scope)

    def joined(self):
        scope = [self.source([])]
        rows = scope[0]
        for _ in range(self.pick([0, 1, 1, 2])):
            scope.append(other := self.source(scope))
            is_linked = other.c[self.pick(COLUMNS[int])] == self.pick(scope[:-1]).c[self.pick(COLUMNS[int])]
            rows = rows.join(other, self.one_of(lambda on=is_linked: on, lambda on=is_linked: on | self.value(bool, scope, 0)),
                             **self.pick([{}, {"isouter": True}, {"full": True}]))
        return rows, scope

    def select(self, kinds, depth=3):
        rows, scope = self.joined()
        query = sa.select(*(self.value(kind, scope, depth).label(f"c{k}") for k, kind in enumerate(kinds))).select_from(rows)
        return query.where(self.value(bool, scope, 2)) if self.chance.random() < 0.4 else query

    def query(self):
        kinds = [int, bool, *(self.pick(list(VALUES)) for _ in range(2))]

        def inner():
            return getattr(self.select(kinds, 2), self.pick(["subquery", "cte"]))()

        def grouped():
            key, rows = self.pick([1, 2]), inner()
            return sa.select(rows.c[key], sa.func.count(), sa.func.sum(rows.c.c0) * 2, sa.func.count((rows.c.c0 + 1).distinct())).group_by(
                rows.c[key]).having(sa.func.count() + 1 > self.pick(range(3)))

        def limited():
            rows = inner()
            keys = [self.pick([sa.nulls_first, sa.nulls_last])(self.pick([sa.asc, sa.desc])(column)) for column in rows.c]
            return sa.select(rows).order_by(*keys).limit(self.pick([None, 0, 3])).offset(self.pick([None, 2]))

        def ranked():
            rows = inner()
            return sa.select(rows.c.c0, 1 - sa.func.rank().over(partition_by=~rows.c.c1, order_by=(-rows.c.c0).desc().nulls_last()))

        return self.one_of(
            *[lambda: self.select(kinds)] * 4, lambda: self.select(kinds[:2]).distinct(), grouped, limited, ranked,
            lambda: self.pick([sa.union, sa.union_all, sa.intersect, sa.except_])(self.select(kinds[:2], 1), self.select(kinds[:2], 1)))

    def write(self):
        table = self.target = self.pick(self.tables)

        def update():
            values = {"n": self.value(int, [table], 2) % 9, "flag": self.value(bool, [table], 2), "s": self.value(str, [table], 1)}
            return table.update().values(values).where(self.value(bool, [table], 2))

        def copy():
            other = self.pick(self.tables)
            rows = sa.select(other.c.id, self.value(str, [other], 1), other.c.flag).where(self.value(bool, [other], 2), other.c.id < 3)
            return table.insert().from_select(["id", "s", "flag"], rows)

        return self.one_of(update, update, copy, lambda: table.insert().values(make_rows(self.chance, 0, 3)),
                           lambda: table.delete().where(self.value(bool, [table], 2), table.c.id % 2 == self.pick([0, 1])))
