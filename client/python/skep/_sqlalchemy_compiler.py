"""SQLAlchemy's statements and types in Hive's SQL."""

from typing import Any

from sqlalchemy import exc, util
from sqlalchemy.sql import compiler, operators, selectable, sqltypes

from skep._hive_types import ZONED_TIMESTAMP

_ESCAPES = str.maketrans({"\\": "\\\\", "'": "\\'", "\r": "\\r"})
_MARK, _BACKSLASH = "\ufdd0", "\ufdd1"  # Unicode keeps these for a program's own use
_EPOCH = "TIMESTAMP '1970-01-01 00:00:00'"
_PREFIXES = (operators.neg, operators.bitwise_not_op, operators.inv, operators.is_false)


def _has_type(element: Any, kind: type) -> bool:
    return element.type._type_affinity is kind


def quoted_text(text: str) -> str:
    return "'" + text.translate(_ESCAPES).replace("${", "$\\u007b") + "'"


class Preparer(compiler.IdentifierPreparer):
    def __init__(self, dialect: Any) -> None:
        super().__init__(dialect, initial_quote="`", escape_quote="`")

    def _requires_quotes(self, value: str) -> bool:
        return True


class TypeCompiler(compiler.GenericTypeCompiler):
    def visit_FLOAT(self, type_: Any, **_: Any) -> str:
        is_single = type_.precision <= 24 if type_.precision else isinstance(type_, sqltypes.FLOAT | sqltypes.REAL)
        return "FLOAT" if is_single else "DOUBLE"

    visit_REAL = visit_FLOAT

    def visit_NUMERIC(self, type_: Any, **_: Any) -> str:
        # Hive's own default would have no digits after the point.
        return f"DECIMAL({type_.precision}, {type_.scale or 0})" if type_.precision else "DECIMAL(38, 18)"

    visit_DECIMAL = visit_NUMERIC

    def visit_TIMESTAMP(self, type_: Any, **_: Any) -> str:
        return ZONED_TIMESTAMP.upper() if type_.timezone else "TIMESTAMP"

    visit_DATETIME = visit_TIMESTAMP

    def visit_TIME(self, type_: Any, **_: Any) -> str:
        raise exc.CompileError("Hive has no type for a time of day; convert it to a string or a timestamp")

    def visit_VARCHAR(self, type_: Any, **_: Any) -> str:
        return f"VARCHAR({type_.length})" if type_.length else "STRING"

    visit_NVARCHAR = visit_VARCHAR

    def visit_TEXT(self, type_: Any, **_: Any) -> str:
        return "STRING"

    visit_CLOB = visit_NCLOB = visit_JSON = visit_TEXT

    def visit_BINARY(self, type_: Any, **_: Any) -> str:
        return "BINARY"

    visit_BLOB = visit_VARBINARY = visit_BINARY


class StatementCompiler(compiler.SQLCompiler):
    def visit_table(self, table: Any, *arguments: Any, **options: Any) -> str:
        """SQLAlchemy's aliases for tables of one name are turned off, because an UPDATE or DELETE does not declare its own."""
        return str(super().visit_table(table, *arguments, **options | {"ambiguous_table_name_map": None}))

    def visit_column(self, column: Any, *arguments: Any, **options: Any) -> str:
        """A table without a schema is given the default one if a table of its name in another schema could hide it."""
        text: str = super().visit_column(column, *arguments, **options | {"ambiguous_table_name_map": None})
        table, schema_of = column.table, self.preparer.schema_for_object
        if not isinstance(table, selectable.TableClause) or schema_of(table) or not text.startswith(self.preparer.quote(table.name) + "."):
            return text
        others = (one for level in self.stack for one in level["asfrom_froms"] if isinstance(one, selectable.TableClause))
        is_hidden = any(schema_of(one) and one.name.lower() == table.name.lower() for one in others)
        return f"{self.preparer.quote_schema(self.dialect.default_schema_name)}.{text}" if is_hidden else text

    # Hive's operators bind in another order than SQLAlchemy assumes, so each operation within another gets parentheses.
    def visit_binary(self, binary: Any, *arguments: Any, **options: Any) -> str:
        text: str = super().visit_binary(binary, *arguments, **options | {"is_operand": True})
        return f"({text})" if options.get("is_operand") else text

    def visit_unary(self, unary: Any, *arguments: Any, **options: Any) -> str:
        if unary.operator not in _PREFIXES:
            return str(super().visit_unary(unary, *arguments, **options))
        text: str = super().visit_unary(unary, *arguments, **options | {"is_operand": True})
        return f"({text})" if options.get("is_operand") else text

    def visit_expression_clauselist(self, clauselist: Any, **options: Any) -> str:
        if not clauselist.group:  # the bounds of BETWEEN
            return str(super().visit_expression_clauselist(clauselist, **options))
        is_condition = clauselist.operator in (operators.and_, operators.or_)
        text: str = super().visit_expression_clauselist(clauselist, **options | {"is_operand": not is_condition})
        return f"({text})" if options.get("is_operand") else text

    def visit_grouping(self, grouping: Any, *arguments: Any, **options: Any) -> str:
        return str(super().visit_grouping(grouping, *arguments, **options | {"is_operand": False}))

    def visit_neg_unary_operator(self, unary: Any, operator: Any, **options: Any) -> str:
        return f"- {self.process(unary.element, **options)}"  # --1 would begin a comment

    def _term(self, term: Any, options: dict[str, Any]) -> str:
        """SQLAlchemy passes and stores an `Interval` as the timestamp that lies so long after 1970."""
        text: str = self.process(term, **options | {"is_operand": True})
        return f"({text} - {_EPOCH})" if _has_type(term, sqltypes.Interval) else text

    def _sum(self, whole: Any, sign: str, terms: Any, options: dict[str, Any]) -> str:
        text = sign.join(self._term(term, options) for term in terms)
        if _has_type(whole, sqltypes.Interval):
            return f"{_EPOCH} + ({text})"
        is_zoned = any(_has_type(term, sqltypes.Interval) for term in terms) and any(getattr(term.type, "timezone", False) for term in terms)
        return f"CAST({text} AS {ZONED_TIMESTAMP})" if is_zoned else text

    def visit_extract(self, extract: Any, **options: Any) -> str:
        return f"EXTRACT({extract.field} FROM {self._term(extract.expr, options)})"

    def visit_add_expression_clauselist(self, terms: Any, operator: Any, **options: Any) -> str:
        return self._sum(terms, " + ", terms.clauses, options)

    def visit_add_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        return self._sum(binary, " + ", (binary.left, binary.right), options)

    def visit_sub_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        if _has_type(binary.left, sqltypes.Date) and _has_type(binary.right, sqltypes.Date):
            return f"datediff({self._generate_generic_binary(binary, ', ', **options)})"
        return self._sum(binary, " - ", (binary.left, binary.right), options)

    def visit_floordiv_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        if any(isinstance(term.type, sqltypes.Float) for term in (binary.left, binary.right)):  # Hive's floor ends at the largest BIGINT
            quotient = self._generate_generic_binary(binary, " / ", **options)
            return f"if(abs({quotient}) < 1e18, floor({quotient}), {quotient})"
        if not (_has_type(binary.left, sqltypes.Integer) and _has_type(binary.right, sqltypes.Integer)):
            return str(super().visit_floordiv_binary(binary, operator, **options))
        # Hive divides integers as doubles, which have too few digits.
        return f"CAST(floor(CAST({self._generate_generic_binary(binary, ' AS DECIMAL(19, 0)) / ', **options)}) AS BIGINT)"

    def visit_bitwise_lshift_op_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        return f"shiftleft(CAST({self._generate_generic_binary(binary, ' AS BIGINT), ', **options)})"

    def visit_bitwise_rshift_op_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        return f"shiftright(CAST({self._generate_generic_binary(binary, ' AS BIGINT), ', **options)})"

    def limit_clause(self, select: Any, **options: Any) -> str:
        limit, offset = select._limit_clause, select._offset_clause
        text = f"\n LIMIT {2**62 if limit is None else self.process(limit, **options)}"
        return text if offset is None else f"{text} OFFSET {self.process(offset, **options)}"

    def visit_frame_clause(self, frame: Any, **options: Any) -> str:
        return str(super().visit_frame_clause(frame, **options | {"literal_execute": True}))

    def render_literal_value(self, value: Any, type_: Any) -> str:
        text: str = super().render_literal_value(value, type_)
        if not (text.startswith("'") and text.endswith("'")):
            return text
        timestamp = "TIMESTAMPLOCALTZ " if getattr(value, "tzinfo", None) else "TIMESTAMP "
        keyword = {sqltypes.Date: "DATE ", sqltypes.DateTime: timestamp}.get(type_._type_affinity, "")
        return keyword + quoted_text(text[1:-1].replace("''", "'"))

    def visit_like_op_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        """Hive has no ESCAPE clause. A backslash escapes % and _, and otherwise stands for itself."""
        subject, pattern = self.process(binary.left, **options), self.process(binary.right, **options)
        if escape := binary.modifiers.get("escape"):
            escaped = quoted_text(f"(?s)\\x{{{ord(escape):x}}}(.)")
            pattern = f"regexp_replace({pattern}, {escaped}, '{_MARK}$1')"
            subject, pattern = (rf"replace({text}, '\\', '{_BACKSLASH}')" for text in (subject, pattern))
            pattern = rf"replace(regexp_replace({pattern}, '{_MARK}([%_])', '\\\\$1'), '{_MARK}', '')"
        return f"{subject} LIKE {pattern}"

    def visit_not_like_op_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        return f"NOT ({self.visit_like_op_binary(binary, operator, **options)})"

    def visit_is_not_distinct_from_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        return str(self._generate_generic_binary(binary, " <=> ", **options))

    def visit_is_distinct_from_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        return f"NOT ({self.visit_is_not_distinct_from_binary(binary, operator, **options)})"

    def visit_regexp_match_op_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        if binary.modifiers["flags"]:
            raise exc.CompileError("put the flags into the regular expression, as in (?i)")
        return str(self._generate_generic_binary(binary, " RLIKE ", **options))

    def visit_not_regexp_match_op_binary(self, binary: Any, operator: Any, **options: Any) -> str:
        return f"NOT ({self.visit_regexp_match_op_binary(binary, operator, **options)})"

    def visit_now_func(self, function: Any, **_: Any) -> str:
        return "current_timestamp"

    def visit_random_func(self, function: Any, **options: Any) -> str:
        return f"rand{self.function_argspec(function, **options)}"


class DefinitionCompiler(compiler.DDLCompiler):
    def get_column_specification(self, column: Any, **options: Any) -> str:
        text: str = super().get_column_specification(column, **options)
        return text if column.comment is None else f"{text} COMMENT {quoted_text(column.comment)}"

    def post_create_table(self, table: Any) -> str:
        return "" if table.comment is None else f" COMMENT {quoted_text(table.comment)}"

    def visit_set_table_comment(self, create: Any, **_: Any) -> str:
        table = create.element
        return f"ALTER TABLE {self.preparer.format_table(table)} SET TBLPROPERTIES ('comment' = {quoted_text(table.comment)})"

    def visit_drop_table_comment(self, drop: Any, **_: Any) -> str:
        return f"ALTER TABLE {self.preparer.format_table(drop.element)} UNSET TBLPROPERTIES IF EXISTS ('comment')"

    def visit_create_index(self, create: Any, *_: Any, **__: Any) -> str:
        """There are no indexes, but pandas asks for one. The dialect does not run an empty statement."""
        if create.element.unique:
            util.warn(f"Skep has no indexes, so {create.element.name} does not keep the rows unique")
        return ""

    def visit_drop_index(self, drop: Any, **_: Any) -> str:
        return ""
