"""The current library works with the current agents."""

from tests.system.library.embedded import LibraryTest
from tests.system.library.interoperability_cases import InteroperabilityCases


class InteroperabilityTest(InteroperabilityCases, LibraryTest):
    pass
