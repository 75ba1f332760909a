"""SQLAlchemy's own suite for dialects, without the tests that no requirement turns off."""

from sqlalchemy.testing import suite
from sqlalchemy.testing.suite import *

LEFT_OUT = {
    "a table's name has only letters, digits and underscores": [
        "QuotedNameArgumentTest", "BizarroCharacterTest.test_fk_ref", "BizarroCharacterTest.test_reflect_comments"],
    "names are in lower case": [
        "NameDenormalizeTest.test_cols_driver_cols", "ComponentReflectionTest.test_get_foreign_keys_quoted_name",
        "ComponentReflectionTest.test_get_unique_constraints_quoted_name", "ComponentReflectionTestExtra.test_check_constraint_standalone",
        "ComponentReflectionTest.test_get_pk_constraint_quoted_name"],
    "no column generates its values": [
        "IdentityAutoincrementTest", "InsertBehaviorTest.test_insert_from_select_autoinc",
        "InsertBehaviorTest.test_no_results_for_non_returning_insert"],
    "there are no indexes": ["LongNameBlowoutTest.test_long_convention_name"],
    "there is no WITH RECURSIVE": ["CTETest.test_select_recursive_round_trip"],
    "definitions cannot change after a transaction's first write": ["TableViaSelectTest.test_view_dependencies_with_metadata"],
    "they compare the text of a statement, in which the dialect quotes every name": ["PostCompileParamsTest", "DistinctOnTest"],
}

for names in LEFT_OUT.values():
    for name in names:
        case, _, test = name.partition(".")
        if test:
            setattr(getattr(suite, case), test, None)
        else:
            del globals()[case]
