"""Scripts import from here, as in `from tests.harness import agents`: see harness/README.md."""
