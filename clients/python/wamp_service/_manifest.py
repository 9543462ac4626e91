"""Explains how to declare a program whose jobs no router can elect."""

import json

from ._procedures import ProcedureDeclaration


def missing_service(realm: str, procedures: list[ProcedureDeclaration]) -> str:
    """Returns the warning that no job can run, with a WampService for the first procedure.

    A WampService has one policy, so it lists only the procedures that name the same one as the first.
    """
    invoke = procedures[0].options.get("invoke")
    entries = [
        f"  - {{uri: {json.dumps(each.uri, ensure_ascii=False)}, match: {each.match}}}"
        for each in procedures
        if each.options.get("invoke") == invoke
    ]
    lines = [
        "no job runs, because no WampService declares a procedure that this program may register. Declare one:",
        "apiVersion: wamp-operator.io/v1alpha1",
        "kind: WampService",
        "metadata: {name: my-service}",
        "spec:",
        "  clusterRef: {name: my-cluster}",
        f"  realm: {json.dumps(realm, ensure_ascii=False)}",
        f"  invoke: {invoke or 'first'} # a WampProcedure for these procedures must have the same policy",
        "  procedures:",
        *entries,
    ]
    return "\n".join(lines)
