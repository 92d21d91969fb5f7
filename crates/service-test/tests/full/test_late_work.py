"""Work that begins seconds after the response."""

from harness import OVERSELL, SAFE_SALE, Case, file_of, post, rows, session

LATE = "/later?ms=2000"


class LateWork(Case):
    def test_work_two_seconds_after_the_response_is_awaited(self) -> None:
        self.assert_holds(file_of(session(post(*SAFE_SALE, path=LATE))))

    def test_race_two_seconds_after_the_response_is_broken(self) -> None:
        report = self.assert_broken(file_of(session(post(*OVERSELL, path=LATE))))
        self.assertEqual(len(rows(report, "sale")), 2)
