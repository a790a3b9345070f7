"""The setting `events` selects the events that a member queues."""

from tests.harness import agents
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import error_of
from tools.examples.library import muster


class EventFilterTest(LibraryTest):
    def test_only_the_selected_event_types_are_queued(self):
        agent = self.start_agent()
        deaf, choosy = self.start_member("events=none"), self.start_member("events=user,service.*")
        self.meet([agent], [deaf, choosy])
        agent.succeeds("send hello --wait all")
        deaf.offer_with("web:80", "up", "10.22.0.99", {"v": "2"})
        choosy.event("service.up")
        deaf.offer("web:80", "draining")
        server = choosy.event("service.draining").member
        self.assertEqual((server.address, server.tags), ("10.22.0.99:80", {"v": "2"}))
        self.assertEqual([each.type for each in choosy.events()],
                         ["user", "service.up", "service.draining"])
        deaf.stop()
        self.assertEqual(deaf.next(agents.DEADLINE).type, "self.stopped")
        self.assertEqual(error_of(deaf.send, "late").code, muster.STOPPED)
