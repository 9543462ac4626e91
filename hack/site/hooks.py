"""Hooks that MkDocs calls while it builds the documentation site."""

from collections.abc import Mapping
from pathlib import Path


def on_post_build(config: Mapping[str, str]) -> None:
    """Appends ranking.js to the theme's search worker, because the theme has no setting for a custom ranking."""
    [worker] = Path(config["site_dir"]).glob("assets/javascripts/workers/search.*.min.js")
    ranking = Path(__file__).with_name("ranking.js")
    worker.write_bytes(worker.read_bytes() + b"\n" + ranking.read_bytes())
