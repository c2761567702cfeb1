# SPDX-License-Identifier: MIT
"""The exceptions of this package."""


class Error(Exception):
    """The library refused a request. The message says why."""


class Closed(Error):
    """The node is closed."""

    def __init__(self, message: str = "the node is closed") -> None:
        super().__init__(message)
