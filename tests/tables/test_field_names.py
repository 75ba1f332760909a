"""Struct fields keep their spelling, because Hive reads a field that a file spells differently as null."""

import json
import re

from harness import KINDS, DaemonTest

TYPE = "struct<firstName:string,Homes:array<struct<ZIP:int>>,byYear:map<string,struct<aB:int>>>"
VALUE = {"firstName": "ann", "Homes": [{"ZIP": 1}], "byYear": {"Y": {"aB": 2}}}
NAMES = {"firstName", "Homes", "byYear"}


class FieldNameTest(DaemonTest):
    def types(self, table):
        return [column["type"] for column in json.loads(self.ctl("describe", "table", table, "--json"))["table"]["columns"]]

    def spellings(self, table):
        """How the table's data files spell the names in NAMES."""
        found = set()
        for name in self.data_files(self.location(table)):
            path = self.location(table) / name
            text = path.read_bytes().decode("latin-1")
            if text.startswith("ORC"):
                text = next(line for line in self.ctl("orc", path).splitlines() if line.startswith("schema"))
            found.update(re.findall("|".join(NAMES), text, re.IGNORECASE))
        return found


class Spelling(FieldNameTest):
    def test_definitions_and_files_keep_it(self):
        shouted = json.loads(json.dumps(VALUE).replace("firstName", "FIRSTNAME").replace("ZIP", "zip"))
        for kind, options in KINDS.items():
            with self.subTest(kind):
                table = self.create(f"K int, Who {TYPE}", *options)
                self.assertEqual(self.types(table), ["int", TYPE])
                self.insert(table, [{"k": 1, "who": VALUE}])
                self.insert(table, [{"k": 2, "WHO": shouted}])
                for compact in (False, True):
                    if compact:
                        self.compact(table, "major")
                    self.assert_rows(table, [{"k": k, "who": VALUE} for k in (1, 2)])
                    self.assertEqual(self.spellings(table), set() if kind == "text" else NAMES)

    def test_it_survives_a_restart_and_an_export(self):
        table = self.new_name()
        self.ctl("ingest", table, "--create", self.file(json.dumps({"Who": VALUE}) + "\n", ".jsonl"))
        types = self.types(table)
        self.assertIn("struct<firstName:string,Homes:array<struct<ZIP:", types[0])
        self.stop_daemon()
        self.start_daemon()
        self.assertEqual(self.types(table), types)
        self.ctl("export", table, self.home / "export")
        self.ctl("drop", "table", table, "--yes")
        self.location(table).rename(self.home / "dropped")
        self.ctl("import", self.home / "export")
        self.assertEqual(self.types(table), types)
        self.assert_rows(table, [{"who": VALUE}])

    def test_a_table_registered_without_a_ddl_takes_it_from_the_files(self):
        table = self.create(f"who {TYPE}")
        self.insert(table, [{"who": VALUE}])
        self.ctl("alter", "table", table, "--change-columns", f"who {TYPE.lower()}")
        self.insert(table, [{"who": VALUE}])
        self.ctl("drop", "table", table, "--yes")
        self.ctl("register", "table", table, self.location(table))
        self.assertEqual(self.types(table), [TYPE])
        self.assert_rows(table, [{"who": VALUE}] * 2)

    def test_sql_finds_fields_in_any_case(self):
        table, copy = self.new_name(), self.new_name()
        self.create("k int")  # creates the database
        output = self.ctl("sql", "-o", "jsonl", stdin=f"""
            CREATE TABLE {table} (k int, who struct<firstName:string,`Zip`:int>);
            INSERT INTO {table} SELECT 1, named_struct('FIRSTNAME', 'a', 'zip', 1);
            INSERT INTO {table} SELECT 2, struct('b', 2);
            UPDATE {table} SET who = if(k = 1, who, named_struct('firstName', 'c', 'Zip', who.ZIP + 1));
            CREATE TABLE {copy} AS SELECT who, named_struct('aB', k) s FROM {table};
            SELECT who.firstname AS a, zip FROM {copy} LATERAL VIEW inline(array(who)) w ORDER BY 1;
            ALTER TABLE {table} ADD COLUMNS (n array<struct<aB:int>>);
            ALTER TABLE {table} CHANGE who who struct<FirstName:string,zip:int>;""")
        self.assertEqual([json.loads(line) for line in output.splitlines()], [{"a": "a", "zip": 1}, {"a": "c", "zip": 3}])
        # As in Hive, named_struct gives its fields lower-case names.
        self.assertEqual(self.types(copy), ["struct<firstName:string,Zip:int>", "struct<ab:int>"])
        self.assertEqual(self.types(table), ["int", "struct<FirstName:string,zip:int>", "array<struct<aB:int>>"])
        self.assert_rows(table, [{"who": {"FirstName": "a", "zip": 1}}, {"who": {"FirstName": "c", "zip": 3}}],
                         "--columns", "who")
