using System.Net;

namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>
/// The API server is not there, refused, or did not answer in time. The message is one line for a person.
/// </summary>
public sealed class KubeException(string message, HttpStatusCode? status = null) : Exception(message)
{
    /// <summary>What the API server answered; null: nothing.</summary>
    public HttpStatusCode? Status { get; } = status;

    /// <summary>The same may well be answered a little later.</summary>
    public bool MayPass =>
        Status is null or HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError;

    /// <summary>
    /// Nothing was done, for others were quicker. Where a namespace has a quota, the server counts what comes
    /// at the same moment one after the other, and gives up after some tries.
    /// </summary>
    internal bool WasOvertaken { get; init; }
}
