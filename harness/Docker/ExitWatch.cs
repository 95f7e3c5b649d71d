using System.Net;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters;

namespace Testbed.Harness.Docker;

/// <summary>
/// Finds out when and how a container exits. A wait request is silent until then, so a proxy may cut it at any time.
/// Only the container's state proves an exit.
/// </summary>
/// <param name="wait">Sends one wait request. Throws <see cref="EngineException"/> if it breaks or times out.</param>
/// <param name="inspect">Reads the container's state. Throws <see cref="EngineException"/>.</param>
internal sealed class ExitWatch(Func<Task> wait, Func<Task<State?>> inspect, TimeProvider time)
{
    private static readonly TimeSpan OutageTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan OomReportTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly NodeEnd Removed = new(Code: null) { Cause = "was removed from Docker by another program" };
    private static readonly NodeEnd Lost = new(Code: null) { Cause = "was lost when the Docker engine became unavailable" };

    public async Task<NodeEnd> WaitAsync()
    {
        long? outageStart = null;
        while (outageStart is null || time.GetElapsedTime(outageStart.Value) < OutageTimeout)
        {
            if (outageStart is null)
            {
                await wait().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            try
            {
                if (await inspect() is { Running: false } state)
                {
                    // An engine that restarts either stops its containers cleanly, or records 255 for them afterwards.
                    return outageStart is not null && state.ExitCode is 0 or 255
                        ? Lost : new NodeEnd((int)state.ExitCode) { OutOfMemory = state.OOMKilled };
                }

                outageStart = null;
            }
            catch (EngineException e) when (e.Status == HttpStatusCode.NotFound)
            {
                return Removed;
            }
            catch (EngineException)
            {
                outageStart ??= time.GetTimestamp();
            }

            await Task.Delay(Poll, time);
        }

        return Lost;
    }

    /// <summary>Waits for the engine to record an OOM kill, which it may do later than the exit.</summary>
    public async Task<bool> IsOomReportedAsync()
    {
        try
        {
            for (var begun = time.GetTimestamp(); time.GetElapsedTime(begun) < OomReportTimeout;)
            {
                await Task.Delay(Poll, time);
                if (await inspect() is { OOMKilled: true })
                {
                    return true;
                }
            }
        }
        catch (EngineException)
        {
            // The container was removed or the engine is gone, so no report will follow.
        }

        return false;
    }
}
