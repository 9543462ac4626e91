"""Adds a method to Service without hiding a member of that name which a program's subclass already has."""

from collections.abc import Callable
from typing import Any, TypeVar, cast

Method = TypeVar("Method", bound=Callable[..., Any])


class _Fallback:
    """A descriptor that looks its name up as if its class lacked it, and otherwise returns the method."""

    def __init__(self, method: Callable[..., Any]) -> None:
        self._method = method

    def __set_name__(self, owner: type, name: str) -> None:
        self._owner: Any = owner
        self._name = name

    def __get__(self, instance: object, owner: type | None = None) -> Any:
        later_bases = super(self._owner, owner if instance is None else instance)
        try:
            return getattr(later_bases, self._name)
        except AttributeError:
            pass
        try:
            return type(instance).__getattr__(instance, self._name)  # type: ignore[attr-defined]
        except Exception:  # the class has no __getattr__, or that fails for an unknown name, perhaps with KeyError
            return self._method.__get__(instance, owner)

    # The following members make the descriptor pass for its function. Otherwise the autospec of unittest.mock would
    # require an argument for self.

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        return type(self._method)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._method, name)

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        return self._method(*args, **kwargs)


def fallback(method: Method) -> Method:
    """Makes a method apply only if neither a later base class, such as a mixin, nor __getattr__ provides its name."""
    return cast(Method, _Fallback(method))
