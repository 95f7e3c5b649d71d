using System.Net;
using Testbed.Injectors;

namespace Testbed.Harness.Docker;

/// <summary>Thrown when the Docker engine is unreachable, rejects a call, or times out.</summary>
public sealed class EngineException(string message, HttpStatusCode? status = null) : NodeControlException(message)
{
    /// <summary>The HTTP status of the engine's response. Null if there was no response.</summary>
    internal HttpStatusCode? Status => status;

    /// <summary>
    /// True if a host port was already in use. Several messages are matched because Docker 28 changed the wording.
    /// </summary>
    internal bool IsPortTaken =>
        FailedWith("port is already allocated", "failed to bind host port", "address already in use");

    internal bool IsDiskFull => FailedWith("no space left");

    /// <summary>
    /// Matches the error text, because the API reports all operating system errors as status 500 without an error code.
    /// </summary>
    private bool FailedWith(params string[] words) => status == HttpStatusCode.InternalServerError
        && words.Any(each => Message.Contains(each, StringComparison.OrdinalIgnoreCase));
}
