"""What SQLAlchemy's suite may ask of Skep, where that differs from its defaults."""

from sqlalchemy.testing import exclusions
from sqlalchemy.testing.requirements import SuiteRequirements

OFFERED = """
    autocommit check_constraint_reflection comment_reflection create_table_as ctes date_historic datetime_historic
    datetime_literals datetime_timezone except_ infinity_floats intersect is_distinct_from isolation_level
    order_by_label_with_expression precision_numerics_enotation_large precision_numerics_many_significant_digits
    precision_numerics_retains_significant_digits reflects_pk_names regexp_match schemas table_ddl_if_exists
    timestamp_microseconds tuple_in view_column_reflection views window_functions"""
LACKING = """
    autoincrement_insert date_coerces_from_datetime duplicate_key_raises_integrity_error empty_inserts
    empty_inserts_executemany expression_server_defaults independent_connections index_ddl_if_exists
    index_reflection self_referential_foreign_keys sql_expression_limit_offset temp_table_reflection time
    time_microseconds unicode_ddl"""


class Requirements(SuiteRequirements):
    def get_isolation_levels(self, config):
        return {"default": "READ COMMITTED", "supported": ["READ COMMITTED", "SNAPSHOT", "SERIALIZABLE", "AUTOCOMMIT"]}


for names, answer in (OFFERED, exclusions.open), (LACKING, exclusions.closed):
    for name in names.split():
        setattr(Requirements, name, property(lambda _, answer=answer: answer()))
