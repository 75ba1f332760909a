"""Seeded damage to tables in seeded states. Following only the printed advice must end with the model's rows, less
exactly those that the printed plans give up.

SKEP_TEST_SEEDS=7,20-29 runs those seeds.
"""

import itertools
import json
import os
import random
import re
import shlex
import subprocess
import time
from dataclasses import dataclass

from harness import SKEPCTL, DaemonTest, wait_for
from mock_s3 import MockS3
from remote_harness import RemoteTest
from repair_model import (
    TRASH_BATCH,
    Bucket,
    Directory,
    Disk,
    Model,
    Row,
    encode,
    is_data,
    is_under,
    join,
    partition_name,
    partition_of,
)
from warehouses import warehouse_on_mock_s3

VALUES = {partition_name(value): value for value in ("a", "b c", "it's \"x\" $y")}
STEP = re.compile(r"^  (put back|create|set aside|adopt|lose|decide) +(.*?): (.*)$", re.MULTILINE)


def numbers(ranges):
    bounds = (part.split("-") for part in ranges.split(","))
    return [number for ends in bounds for number in range(int(ends[0]), int(ends[-1]) + 1)]


def seeds(first, short, full):
    if chosen := os.environ.get("SKEP_TEST_SEEDS"):
        return numbers(chosen)
    return range(first, first + (full if os.environ.get("SKEP_TEST_ALL_SEEDS") == "1" else short))


def commands_in(text):
    """The repairs that a text advises, in backquotes or on a line of their own."""
    found = re.findall(r"`(skepctl repair [^`]+)`|^  (skepctl repair .*)$", text, re.MULTILINE)
    return [shlex.split(quoted or alone)[1:] for quoted, alone in found]


def answer_in(command, option):
    return set(command[command.index(option) + 1].split(",")) if option in command else set()


def literal(partition):
    return "'" + VALUES[partition].replace("'", "\\'") + "'"


@dataclass
class ForeignWrite:
    write_id: int
    rows: list
    must_be_offered: bool  # nothing speaks against adopting it


class Table:
    """Brings a table and its model into a seeded state."""

    def __init__(self, test, seed):
        self.test, self.random, self.name = test, random.Random(seed), f"d.s{seed}"
        self.place = test.place(f"warehouse/d.db/s{seed}")
        self.backups, self.backup = test.place(f"backup{seed}"), {}
        self.story = []
        self.is_acid, self.stored_as = self.random.choice([(True, "ORC")] * 4 + [(False, "ORC"), (False, "PARQUET"), (False, "TEXTFILE")])
        self.partitions = self.random.sample(sorted(VALUES), 2) if self.chance(0.6) else [""]
        self.is_bucketed = self.chance(0.3)
        self.has_hive3_names = test.is_filesystem and self.chance(0.3)
        self.inputs_are = self.random.choice(["in place", "in the trash", "in the trash", "gone"])
        self.model = Model(self.stored_as)
        self.keys = itertools.count(1000)

    def chance(self, probability):
        return self.random.random() < probability

    def ctl(self, *args, stdin=""):
        self.story.append(" ".join(["skepctl", *args, *stdin.splitlines()]))
        return self.test.ctl(*args, stdin=stdin)

    def sql(self, script):
        self.ctl("sql", script)
        self.model.see(self.place.files())

    def build(self):
        self.create()
        steps = [self.insert] * 3 + [self.abort, self.overwrite, self.compact, self.compact, self.compact]
        if self.is_acid:
            steps += [self.update, self.delete, self.delete, self.stream]
        chosen = [self.insert, self.insert, *self.random.choices(steps, k=self.random.randint(1, 6))]
        backup_after = self.random.choice([None, None, len(chosen) - 1, self.random.randrange(len(chosen))])
        for number, step in enumerate(chosen):
            step()
            if number == backup_after:
                self.back_up()

    def create(self):
        properties = {"transactional": "true", "bucketing_version": "1"}
        properties |= {} if self.is_acid else {"transactional_properties": "insert_only"}
        properties |= {"skep.compaction.naming": "hive3"} if self.has_hive3_names else {}
        properties |= {"NO_CLEANUP": "true"} if self.inputs_are == "in place" else {}
        ddl = (f"CREATE TABLE {self.name} (k int, v int) {'PARTITIONED BY (p string) ' * any(self.partitions)}"
               f"{'CLUSTERED BY (k) INTO 2 BUCKETS ' * self.is_bucketed}STORED AS {self.stored_as} "
               f"TBLPROPERTIES ({', '.join(f'{key!r}={value!r}' for key, value in properties.items())})")
        if not self.chance(0.35) or not self.is_acid:
            return self.sql(ddl)
        for partition, name in itertools.product(self.partitions, ("000000_0", "000000_0_copy_1")):
            rows = self.rows_of_first_bucket()
            self.place.put(join(partition, name), encode(self.stored_as, rows))
            self.model.rows |= {key: Row(partition, 0) for key in rows}
            self.model.renumbered.add(partition)
        self.ctl("register", "table", self.name, self.place.uri, "--ddl", "-", stdin=ddl)
        return self.model.see(self.place.files())

    def rows_of_first_bucket(self):
        return [(k, 10) for k in itertools.islice(self.keys, 4) if k % 2 == 0]

    def back_up(self):
        self.story.append("# backup")
        self.put_into_backup({path: content for path, content in self.place.files().items() if ".skep-trash" not in path})

    def put_into_backup(self, files):
        self.backup |= files
        self.backups.add({f"d.db/{self.name[2:]}/{path}": content for path, content in files.items()})

    def new_rows(self, partitions, write_id):
        return {(next(self.keys), 10): Row(partition, write_id) for partition in partitions for _ in range(3)}

    def some_partitions(self):
        return self.partitions if not self.model.committed or self.chance(0.5) else [self.random.choice(self.partitions)]

    def insertion(self, rows):
        values = (f"({k}, {v}{', ' + literal(row.partition) if row.partition else ''})" for (k, v), row in rows.items())
        return f"{self.name} VALUES {', '.join(values)}"

    def insert(self, partitions=None):
        partitions = partitions or self.some_partitions()
        rows = self.new_rows(partitions, self.model.begin(partitions))
        self.model.rows |= rows
        self.sql("INSERT INTO " + self.insertion(rows))

    def abort(self):
        partitions = [self.random.choice(self.partitions)]
        rows = self.new_rows(partitions, self.model.begin(partitions, commits=False))
        self.sql(f"BEGIN; INSERT INTO {self.insertion(rows)}; ROLLBACK")
        if self.inputs_are != "in place":
            name = f"delta_{self.model.next_write_id - 1:07}_"
            wait_for(lambda: not any(name in path and ".skep-trash" not in path for path in self.place.files()), "the cleaner")

    def overwrite(self):
        partition = self.random.choice(self.partitions)
        write_id = self.model.begin([partition])
        self.model.overwrite(partition, write_id)
        if self.chance(0.4):
            return self.sql(f"TRUNCATE TABLE {self.name}" + (partition and f" PARTITION (p={literal(partition)})"))
        rows = self.new_rows([partition], write_id)
        self.model.rows |= rows
        return self.sql("INSERT OVERWRITE TABLE " + self.insertion(rows))

    def delete(self, *, updates=False):
        visible = self.model.visible()
        if not (chosen := self.random.sample(visible, min(len(visible), 2))):
            return
        write_id = self.model.begin(partition for partition, _, _ in chosen)
        for partition, k, v in chosen:
            self.model.rows[k, v].deleted_by = write_id
            if updates:
                self.model.rows[k, v + 1] = Row(partition, write_id)
        action = f"UPDATE {self.name} SET v = v + 1" if updates else f"DELETE FROM {self.name}"
        self.sql(f"{action} WHERE k IN ({', '.join(str(k) for _, k, _ in chosen)})")

    def update(self):
        self.delete(updates=True)

    def stream(self):
        """Two commits in a batch of three write ids. On S3 each has its own delta."""
        partition = self.random.choice(self.partitions)
        rows = self.new_rows([partition], self.model.begin([partition])) | self.new_rows([partition], self.model.begin([partition]))
        self.model.rows |= rows
        if self.test.is_filesystem:
            self.model.begin([partition], commits=False)
        lines = "".join(json.dumps({"k": k, "v": v} | ({"p": VALUES[partition]} if partition else {})) + "\n" for k, v in rows)
        self.ctl("ingest", self.name, "--format", "jsonl", "--commit-every", "3", "--batch-size", "3", stdin=lines)
        self.model.see(self.place.files())

    def await_cleaner(self):
        wait_for(lambda: "READY_FOR_CLEANING" not in self.test.ctl("show", "compactions", self.name, "--json"), "the cleaner")

    def compact(self):
        can_rebalance = self.is_acid and not self.is_bucketed and not self.has_hive3_names
        kind = self.random.choice(["minor", "major", "rebalance"][:2 + can_rebalance])
        before = set(self.model.live_files())
        self.ctl("compact", self.name, "--wait", "--type", kind, *(["--buckets", "2"] if kind == "rebalance" else []))
        if self.inputs_are != "in place":
            self.await_cleaner()
        self.model.see(self.place.files())
        after = set(self.model.live_files())
        for output in after - before:
            self.model.inputs[output] = {path for path in before - after if partition_of(path) == partition_of(output)}
            if kind == "rebalance":
                self.model.renumbered.add(partition_of(output))
        if self.inputs_are == "gone":
            self.ctl("trash", "empty", self.name, "--yes")


class Vandal:
    """Each kind of damage returns False if the table's state offers no target for it."""

    def __init__(self, table):
        self.table, self.model, self.place, self.random = table, table.model, table.place, table.random
        self.foreign: dict[str, ForeignWrite] = {}  # by directory
        self.foreign_committed = table.chance(0.6)
        self.has_changed_contents = False

    def strike(self, number):
        """Successive numbers go through all kinds. Odd ones add other kinds."""
        kinds = [self.lose_output, self.add_unissued_write, self.flip_bit, self.add_readme, self.lose_output_and_input,
                 self.add_write_with_committed_id, self.truncate_file, self.add_stale_directories, self.lose_partition,
                 self.add_junk_directory, self.swap_file, self.add_write_with_aborted_id, self.lose_directory,
                 self.add_stranger, self.lose_table, self.damage_manifest, self.add_stale_output, self.lose_file,
                 self.add_nested_copy, self.add_write_in_new_partition, self.empty_file, self.lose_file_and_spoil_backup,
                 self.lose_file_with_deletes]
        first = kinds[number % len(kinds)]
        if not self.targets():
            self.table.insert()
        if first == self.add_write_with_aborted_id:
            self.table.abort()
        if first in (self.add_stale_directories, self.damage_manifest, self.lose_output, self.lose_output_and_input):
            self.table.compact()
        if self.table.is_acid and (first == self.lose_file_with_deletes or self.table.chance(0.3)):
            self.table.update()
        others = self.random.sample(kinds, self.random.randint(1, 3)) if number % 2 else []
        if not [kind for kind in (first, *others) if kind() is not False]:
            self.lose_file()

    def note(self, text):
        self.table.story.append("# " + text)

    def targets(self):
        """The live files that are still intact."""
        files = self.place.files()
        return [path for path in self.model.live_files() if files.get(path) and files[path] == self.model.written[path]]

    def pick(self, paths):
        return self.random.choice(paths) if paths else None

    def remove(self, path):
        if path is None:
            return False
        self.note(f"remove {path or 'the table'}")
        self.foreign = {name: write for name, write in self.foreign.items() if not is_under(name, path)}
        return self.place.remove(path)

    def change(self, what, paths, changed):
        if not (path := self.pick(paths)):
            return False
        self.note(f"{what} {path}")
        return self.place.put(path, changed(self.model.written[path]))

    def add(self, files):
        self.note("add " + ", ".join(files))
        return self.place.add(files) if files else False

    def directories(self):
        return sorted({one.path for path in self.targets() if (one := Directory.above(path))})

    def lose_file(self):
        return self.remove(self.pick(self.targets()))

    def lose_output(self):
        return self.remove(self.pick([path for path in self.targets() if path in self.model.inputs]))

    def lose_output_and_input(self):
        if not (output := self.pick([path for path in self.targets() if self.model.inputs.get(path)])):
            return False
        lost = self.pick(sorted(self.model.inputs[output]))
        for place in sorted(self.place.files()):
            if TRASH_BATCH.sub("", place) == lost:
                self.remove(place)
        return self.remove(self.pick([output, Directory.above(output).path]))

    def lose_file_and_spoil_backup(self):
        path = self.pick([path for path in self.targets() if path in self.table.backup and Directory.above(path)])
        if path:
            self.note(f"reverse the backup of {path}")
            self.table.put_into_backup({path: self.table.backup[path][::-1]})
        return self.remove(path)

    def lose_file_with_deletes(self):
        """Or one whose loss renumbers the rows that deletes name."""
        return self.remove(self.pick([path for path in self.targets() if "delete_delta" in path or not Directory.above(path)]))

    def lose_directory(self):
        return self.remove(self.pick(sorted({one.path for path in self.model.live_files() if (one := Directory.above(path))})))

    def lose_partition(self):
        return self.remove(self.pick(self.table.partitions))

    def lose_table(self):
        return self.remove("")

    def truncate_file(self):
        return self.change("truncate", self.targets(), lambda good: good[:max(1, int(len(good) * self.random.random()))])

    def empty_file(self):
        return self.change("empty", self.targets(), lambda _: b"")

    def with_checksums(self):
        """Original files have none until the scrub comes by."""
        self.has_changed_contents = True
        return [path for path in self.targets() if Directory.above(path)]

    def flip_bit(self):
        def flipped(good):
            at = int(len(good) * self.random.random())
            self.note(f"at byte {at} of {len(good)}")
            return good[:at] + bytes([good[at] ^ 1]) + good[at + 1:]

        return self.change("flip a bit of", self.with_checksums(), flipped)

    def swap_file(self):
        def twins(good):
            return [other for path, other in sorted(self.model.written.items())
                    if is_data(path) and len(other) == len(good) and other != good]

        paths = [path for path in self.with_checksums() if twins(self.model.written[path])]
        return self.change("put another file of its size in place of", paths, lambda good: self.pick(twins(good)))

    def damage_manifest(self):
        paths = [path for directory in self.directories() for name in ("_skep_inputs", "_skep_outputs")
                 if (path := f"{directory}/{name}") in self.model.written]
        return self.change("damage", paths, self.pick([lambda good: good[:len(good) // 2], lambda good: b"\xff" * len(good)]))

    def add_readme(self):
        return self.add({join(self.pick(self.table.partitions), "README.txt"): b"Ask before you delete this.\n"})

    def copy_of(self, directory, target):
        return {target + path.removeprefix(directory): content for path, content in self.model.written.items()
                if directory and is_under(path, directory)}

    def add_junk_directory(self):
        directory = self.pick(self.directories()) or ""
        return self.add(self.copy_of(directory, self.pick([directory + ".bak", join(partition_of(directory), "delta_1_1.bak")])))

    def add_nested_copy(self):
        directory = self.pick(self.directories()) or ""
        return self.add(self.copy_of(directory, f"{directory}/{directory.rpartition('/')[2]}"))

    def add_stranger(self):
        path = self.pick([path for path in self.targets() if Directory.above(path)])
        if not path:
            return False
        name = self.pick([path + "_copy_1", path + ".orig", path.rpartition("/")[0] + "/notes.txt"])
        return self.add({name: b"notes\n" if name.endswith(".txt") else self.model.written[path]})

    def add_stale_directories(self):
        """What the cleaner has removed comes back from an old copy."""
        present, live = self.place.files(), self.model.live_files()
        gone = sorted({one.path for path in self.model.written if path not in present and (one := Directory.above(path))
                       and not any(is_under(file, one.path) for file in live)})
        chosen = self.random.sample(gone, min(len(gone), self.random.randint(1, 3)))
        return self.add({path: content for one in chosen for path, content in self.copy_of(one, one).items()})

    def foreign_file(self, rows, write_id):
        if self.table.is_acid:
            return "bucket_00000", encode("ORC", rows, write_id)
        return "000000_0", encode(self.table.stored_as, rows)

    def add_stale_output(self):
        """A compacted delta from another history of the table, with rows that this one never had."""
        if self.foreign_committed and self.foreign:
            return False
        self.foreign_committed = False
        name, content = self.foreign_file(self.table.rows_of_first_bucket(), 1)
        path = join(self.pick(self.table.partitions), "delta_0000001_0000002" + self.pick(["", "_v0000001"]))
        return not self.copy_of(path, path) and self.add({f"{path}/{name}": content})

    def add_write(self, partition, write_id, *, must_be_offered):
        if write_id is None or write_id in (write.write_id for write in self.foreign.values()):
            return False
        path = join(partition, f"delta_{write_id:07}_{write_id:07}_0000")
        if self.copy_of(path, path):
            path = path[:-1] + "7"
        rows = self.table.rows_of_first_bucket()
        self.foreign[path] = ForeignWrite(write_id, rows, must_be_offered)
        name, content = self.foreign_file(rows, write_id)
        self.note("it was committed" if self.foreign_committed else "it was not committed")
        return self.add({f"{path}/{name}": content})

    def unissued_id(self):
        return self.model.next_write_id + self.pick([0, 0, 1, 5])

    def add_unissued_write(self):
        return self.add_write(self.pick(self.table.partitions), self.unissued_id(), must_be_offered=True)

    def add_write_with_committed_id(self):
        return self.add_write(self.pick(self.table.partitions), self.pick(sorted(self.model.committed)), must_be_offered=False)

    def add_write_with_aborted_id(self):
        return self.add_write(self.pick(self.table.partitions), self.pick(sorted(self.model.aborted)), must_be_offered=False)

    def add_write_in_new_partition(self):
        if not any(self.table.partitions):
            return self.add_unissued_write()
        (partition,) = set(VALUES) - set(self.table.partitions)
        write_id = self.pick([self.unissued_id(), self.pick(sorted(self.model.committed)), *sorted(self.model.aborted)[:1]])
        return self.add_write(partition, write_id, must_be_offered=True)


class Operator:
    """Does what Skep prints, and knows only where the backup is and whether the foreign writes were committed."""

    def __init__(self, table, vandal):
        self.table, self.test, self.model, self.vandal = table, table.test, table.model, vandal
        self.damaged = table.place.files()
        self.kills = table.random.choice([0, 0, 0, 1] if self.test.is_filesystem else [0, 1, 2])
        self.possible = [self.model.visible()]  # more than one while a killed repair is unfinished
        self.adopted = set()
        self.warnings = ""  # of the last read that succeeded

    def run(self, *args):
        done = self.test.try_ctl(*args)
        return self.heard(args, done.returncode, done.stdout + done.stderr), done

    def heard(self, args, code, text):
        said = (line for line in text.splitlines() if not line.startswith("{") and "--dry-run" not in args)
        self.table.story += [f"{shlex.join(['skepctl', *args])}  # exit {code}", *said]
        self.test.assertNotIn("INTERNAL", text)
        return text

    def read(self):
        """Returns the refusal, if any."""
        _, done = self.run("read", self.table.name, "-o", "jsonl")
        if done.returncode != 0:
            return done.stderr
        self.warnings = done.stderr
        found = sorted((partition_name(row["p"]) if "p" in row else "", row["k"], row["v"])
                       for row in map(json.loads, done.stdout.splitlines()))
        for partition in ("", *VALUES):
            rows, *possible = ([row for row in rows if row[0] == partition] for rows in (found, *self.possible))
            if rows not in possible:
                self.test.assertEqual(rows, possible[-1], "wrong rows")
        return ""

    def findings(self):
        text, _ = self.run("doctor")
        return "".join(finding for finding in re.findall(r"^\w+: .*\n  .*\n", text, re.MULTILINE)
                       if re.search(rf"\b{self.table.name[2:]}\b", finding))

    def advice(self):
        """The next command, from a reader or from the doctor."""
        earlier = self.findings() if self.table.chance(0.3) else None
        refusal = self.read()
        findings = earlier or self.findings()
        if refusal:
            self.test.assertTrue(findings, "a read is refused, and the doctor finds nothing")
            self.test.assertTrue(commands_in(refusal), "the refusal names no repair")
        elif not findings and self.vandal.has_changed_contents:
            # A query need not read every byte.
            self.vandal.has_changed_contents = False
            self.run("check", self.table.place.uri)
            return self.advice()
        commands = commands_in(refusal + findings) or commands_in(self.warnings)
        self.test.assertTrue(commands or not findings, "the findings name no repair")
        return self.table.random.choice(commands) if commands else None

    def restore_service(self):
        for _ in range(8):
            if not (command := self.advice()):
                break
            self.follow(command + (["--from", self.table.backups.uri] if self.table.backup else []))
        else:
            self.test.fail("the advice does not end")
        self.possible = [self.model.visible()]
        self.test.assertEqual(self.read(), "")
        for path, write in self.vandal.foreign.items():
            if self.vandal.foreign_committed and write.must_be_offered:
                self.test.assertIn(path, self.adopted)
        self.assert_nothing_vanished()

    def assert_nothing_vanished(self):
        kept = set(self.table.place.files().values())
        self.test.assertEqual([path for path, content in self.damaged.items() if content and content not in kept], [], "vanished")

    def outside_the_cleaners_hands(self):
        return {(TRASH_BATCH.sub("", path), content) for path, content in self.table.place.files().items()}

    def follow(self, command):
        before = self.outside_the_cleaners_hands()
        _, done = self.run(*command, "--dry-run")
        self.test.assertEqual(done.returncode, 0, done.stderr)
        self.test.assertEqual({path for path, _ in before ^ self.outside_the_cleaners_hands()}, set(), "a dry run has changed files")
        for _ in range(8):
            if self.kills:
                code, text = self.test.run_and_kill([*command, "--yes"], self.table.random)
                self.heard([*command, "--yes"], code, text)
            else:
                text, done = self.run(*command, "--yes")
                code = done.returncode
            self.take_account(command, text)
            if code == 0:
                self.possible = self.possible[-1:]
                return
            if code < 0:
                self.kills -= 1
                self.read()
            else:
                self.test.assertEqual(code, 8, text.splitlines()[-1:])
                command = self.choose(text)
        self.test.fail("the repair does not end")

    def choose(self, text):
        commands = commands_in(text)
        asked = [path for action, path, _ in STEP.findall(text) if action == "decide"]
        self.test.assertGreaterEqual(len(commands), 2 if asked else 1)
        committed = [path for path in asked if path in self.vandal.foreign and self.vandal.foreign_committed]
        if not asked:
            return commands[0]
        if not committed:
            return next(command for command in commands if "all" in answer_in(command, "--aborted") or "--committed" not in command)
        others = {str(one.last if (one := Directory.above(path)) else 0) for path in asked if path not in committed}
        for command in commands:
            if "--committed" in command and answer_in(command, "--aborted") == others:
                return command
        # No printed command fits, so the answers are given as the manual says.
        command = commands[0]
        at = command.index("--committed") + 1
        command[at] = ",".join(sorted(answer_in(command, "--committed") - others))
        return [*command, "--aborted", ",".join(sorted(others))] if others else command

    def take_account(self, command, text):
        """Changes the model by the plans that were carried out. One that was killed may yet be."""
        for plan in text.split("Plan for ")[1:]:
            steps = STEP.findall(plan)
            actions = {action for action, _, _ in steps}
            if "decide" in actions or ("lose" in actions and "--accept-loss" not in command):
                continue
            for action, path, reason in steps:
                if action == "adopt":
                    self.adopt(path)
                if action == "lose":
                    self.lose(path, reason)
            self.possible.append(self.model.visible())

    def adopt(self, path):
        self.test.assertTrue(path in self.vandal.foreign and self.vandal.foreign_committed, f"{path} was never committed")
        write = self.vandal.foreign[path]
        self.adopted.add(path)
        if write.write_id > self.model.overwritten.get(partition_of(path), 0):
            self.model.rows |= {key: Row(partition_of(path), write.write_id) for key in write.rows}

    def has_copy(self, path, *, in_backup):
        good = self.model.written[path]
        return (in_backup and self.table.backup.get(path) == good) or any(
            TRASH_BATCH.sub("", place) == path and content == good for place, content in self.damaged.items())

    def lose(self, path, reason):
        named = re.search(r"writes? ([\d,-]+)", reason)
        write_ids = numbers(named[1].rstrip(",")) if named else []
        if path in self.vandal.foreign:
            write = self.vandal.foreign[path]
            others = filter(None, map(Directory.above, self.model.written))
            self.test.assertTrue(any(other.covers(Directory.above(path)) for other in others), f"nothing covers {path}")
            self.test.assertEqual(write_ids, [write.write_id])
            self.model.rows = {key: row for key, row in self.model.rows.items() if key not in write.rows}
            return
        files = [file for file in self.model.files_under(path) if self.model.written[file]]
        self.test.assertTrue(files, f"{path} never had rows of the table")
        if reason.endswith("return"):
            self.model.lose_deletes(path, write_ids)
            if partition_of(path) in self.model.renumbered:
                return  # they may have been given up so that they hit no other rows
        else:
            self.model.lose_rows(path, write_ids)
        for file in files:
            self.test.assertFalse(self.has_copy(file, in_backup=True), f"{file} has a good copy")
            inputs = [one for one in self.model.inputs.get(file, ()) if self.model.written[one]]
            self.test.assertFalse(inputs and all(self.has_copy(one, in_backup=False) for one in inputs), f"{file} has all its inputs")

    def use_table(self):
        table = self.table
        rows = table.new_rows(table.partitions, 0)
        self.model.rows |= rows
        script = "INSERT INTO " + table.insertion(rows)
        if table.is_acid:
            _, k, _ = table.random.choice(self.model.visible())
            script += f"; DELETE FROM {table.name} WHERE k = {k}"
            self.model.rows = {key: row for key, row in self.model.rows.items() if key[0] != k}
        table.ctl("sql", script)
        table.ctl("compact", table.name, "--type", "major", "--wait")
        if table.inputs_are != "in place":
            self.test.await_cleaner_or_error(table.name)
        self.possible = [self.model.visible()]
        self.test.assertEqual(self.read(), "")
        self.test.assertEqual(self.findings(), "")
        self.assert_nothing_vanished()


class Seeds:
    daemon_options = ("--txn.timeout", "10s")
    is_filesystem = True

    def await_cleaner_or_error(self, table):
        def waiting():
            listed = json.loads(self.ctl("show", "compactions", table, "--json"))["compactions"]
            return [one for one in listed if "READY_FOR_CLEANING" in one["state"]]

        wait_for(lambda: all(one["errorMessage"] for one in waiting()), "the cleaner")

    def start_repair(self, command):
        return subprocess.Popen([SKEPCTL, *command], env=self.env, encoding="utf-8", stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run_seeds(self, chosen):
        self.ctl("create", "database", "d")
        for seed in chosen:
            with self.subTest(seed=seed):
                table = Table(self, seed)
                try:
                    table.build()
                    vandal = Vandal(table)
                    vandal.strike(seed)
                    operator = Operator(table, vandal)
                    if table.chance(0.2):
                        table.story.append("# restart")
                        self.stop_daemon()
                        self.start_daemon()
                    operator.restore_service()
                    operator.use_table()
                except Exception as error:
                    error.add_note("\n".join(table.story))
                    raise
                finally:
                    self.try_ctl("drop", "table", table.name, "--yes")


class OnDisk(Seeds, DaemonTest):
    def place(self, path):
        return Disk(self.home / path)

    def run_and_kill(self, command, chooser):
        """Kills the command soon after it has printed its plan."""
        delay = chooser.random() * 0.003
        with self.start_repair(command) as process:
            first = process.stdout.readline()
            time.sleep(delay)
            process.kill()
            text = first + process.stdout.read()
        return process.returncode, text

    def test_seeds(self):
        self.run_seeds(seeds(0, 7, 460))


class OnS3(Seeds, RemoteTest):
    is_filesystem = False

    @classmethod
    def open_warehouse(cls):
        cls.server = cls.enterClassContext(MockS3())
        return warehouse_on_mock_s3(cls.server)

    def place(self, path):
        return Bucket(self.server, path)

    def run_and_kill(self, command, chooser):
        """Kills the command at one of the next requests that change the bucket."""
        remaining = itertools.count(chooser.choice([0, 1, 1, 2, 3, 5, 8]), -1)
        started = []

        def count(serve):
            if started and next(remaining) == 0:
                started[0].kill()
            return serve()

        self.server.inject("^(PUT|POST|DELETE) ", count, times=1000)
        with self.start_repair(command) as process:
            started.append(process)
            text = process.stdout.read()
        self.server.faults = []
        return process.returncode, text

    def test_seeds(self):
        self.run_seeds(seeds(1000, 2, 138))
