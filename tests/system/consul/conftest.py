"""The tests that need conda-forge's programs run only with `--conda`."""

import os

collect_ignore = [] if "CONSUL_PROGRAM" in os.environ else ["migration_test.py", "oracle_test.py"]
