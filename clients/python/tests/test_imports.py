import ast
import graphlib
import pathlib
import unittest
from collections.abc import Iterator

PACKAGE = pathlib.Path(__file__).parent.parent / "wamp_service"


def imported_names(source: str) -> Iterator[str]:
    """Yields the full name of each import in a module, including those in functions and for type checkers."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            root = PACKAGE.name if node.level else None
            yield from (".".join(filter(None, [root, node.module, alias.name])) for alias in node.names)


def find_cycle(sources: dict[str, str]) -> set[str]:
    """Returns the modules of one import cycle, or an empty set."""
    graph: graphlib.TopologicalSorter[str] = graphlib.TopologicalSorter()
    for module, source in sources.items():
        for name in imported_names(source):
            package, *inner = name.split(".")
            if package == PACKAGE.name:
                graph.add(module, inner[0] if inner and inner[0] in sources else "__init__")
    try:
        graph.prepare()
    except graphlib.CycleError as error:
        return set(error.args[1])
    return set()


class ImportsTest(unittest.TestCase):
    def test_package_has_no_import_cycle(self) -> None:
        sources = {path.stem: path.read_text(encoding="utf-8") for path in PACKAGE.glob("*.py")}
        self.assertIn("_service", sources)
        self.assertEqual(find_cycle(sources), set())

    def test_each_form_of_import_counts(self) -> None:
        for source in [
            "if TYPE_CHECKING:\n    from ._upper import Upper",
            "def late():\n    from . import _upper",
            "import wamp_service._upper",
            "from wamp_service import Upper",
        ]:
            with self.subTest(source):
                sources = {"__init__": "from ._upper import Upper", "_upper": "from . import _lower", "_lower": source}
                self.assertLessEqual({"_upper", "_lower"}, find_cycle(sources))
