"""Parses dates as src/ml/data/text/values.ts does."""

import re
from datetime import datetime, timedelta
from typing import NamedTuple

_ISO = re.compile(r"(\d{4})([-/.])(\d{1,2})\2(\d{1,2})(?:[T ]+(\d.*))?", re.ASCII)
_YEAR_LAST = re.compile(r"(\d{1,2})([-/.])(\d{1,2})\2(\d{4})(?:[ ,]+(\d.*))?", re.ASCII)
_REST = r"(?P<year>\d{4})(?:[ ,]+(?P<time>\d.*))?"
_NAMED = [
    re.compile(r"(?P<day>\d{1,2})[- ](?P<month>[a-z]{3,9})\.?[- ,]+" + _REST, re.ASCII | re.IGNORECASE),
    re.compile(r"(?P<month>[a-z]{3,9})\.? (?P<day>\d{1,2}),? " + _REST, re.ASCII | re.IGNORECASE),
]
_TIME = re.compile(
    r"(\d{1,2}):(\d{2})(?::(\d{2}(?:[.,]\d{1,9})?))?\s*(?:([ap])\.?m\.?\s*)?"
    r"(?:Z|UTC|GMT|(?:UTC|GMT)?([+-])(\d{2})(?::?(\d{2}))?(?: [A-Z]{3,4})?)?",
    re.IGNORECASE,
)
_MONTH_NAMES = "january february march april may june july august september october november december"
_MONTHS = {form: i + 1 for i, name in enumerate(_MONTH_NAMES.split()) for form in (name, name[:3])} | {"sept": 9}
_EPOCH = datetime(1970, 1, 1)
_DAY_SECONDS = 86_400


class Date(NamedTuple):
    wall_clock: float
    """Seconds since 1970 on the clock of the cell."""
    offset: int = 0
    """Seconds by which that clock is ahead of UTC."""

    def calendar(self) -> list[float]:
        """Hour, weekday and month. Monday is 1."""
        time = _EPOCH + timedelta(milliseconds=round(self.wall_clock * 1000))
        return [time.hour, time.isoweekday(), time.month]


def date_of(cell: str, order: str | None) -> Date | None:
    """Returns None for other text, and for a date such as 3/4/2024 without the `order` dayFirst or monthFirst."""
    if iso := _ISO.fullmatch(cell):
        return _date(int(iso[1]), int(iso[3]), int(iso[4]), iso[5])
    if last := _YEAR_LAST.fullmatch(cell):
        first, second = int(last[1]), int(last[3])
        if last[2] == "." or order == "dayFirst" or (order is None and first > 12):
            return _date(int(last[4]), second, first, last[5])
        is_ambiguous = order is None and second <= 12 and first != second
        return None if is_ambiguous else _date(int(last[4]), first, second, last[5])
    for pattern in _NAMED:
        if named := pattern.fullmatch(cell):
            return _date(int(named["year"]), _MONTHS.get(named["month"].lower(), 0), int(named["day"]), named["time"])
    return None


def _date(year: int, month: int, day: int, time: str | None) -> Date | None:
    try:
        start = (datetime(year, month, day) - _EPOCH).total_seconds()
    except ValueError:
        return None
    if time is None:
        return Date(start)
    found = _TIME.fullmatch(time)
    if found is None:
        return None
    shown, minutes, seconds, half, sign, zone_hours, zone_minutes = found.groups()
    if half and not 1 <= int(shown) <= 12:
        return None
    hours = int(shown) % 12 + 12 * (half.lower() == "p") if half else int(shown)
    within = hours * 3600 + int(minutes) * 60 + float((seconds or "0").replace(",", "."))
    offset = int(zone_hours or 0) * 3600 + int(zone_minutes or 0) * 60
    return None if within > _DAY_SECONDS else Date(start + within, -offset if sign == "-" else offset)
