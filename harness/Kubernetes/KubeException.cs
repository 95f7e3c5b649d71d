using System.Diagnostics.CodeAnalysis;
using System.Net;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// Thrown when the API server is unreachable, rejects a request, or times out. The message is one user-facing line.
/// </summary>
public sealed class KubeException(string message, HttpStatusCode? status = null) : Exception(message)
{
    /// <summary>The HTTP status of the response. Null if there was no response.</summary>
    public HttpStatusCode? Status { get; } = status;

    /// <summary>The message without its advice, which is meant for the nodes that the harness starts.</summary>
    [AllowNull]
    internal string Cause { get => field ?? Message; init; }

    /// <summary>True if the error may be transient.</summary>
    public bool MayPass =>
        Status is null or HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError;

    /// <summary>
    /// True if the request had no effect because of a conflict or throttling. In a namespace with a quota, concurrent
    /// requests conflict on the quota update, and the server gives up after a few retries.
    /// </summary>
    internal bool IsConflictOrThrottled { get; init; }
}
