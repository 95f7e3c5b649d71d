using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Harness.Clusters;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Attached.Survey;

/// <summary>Waits for one running node of an external store to pass its readiness probe.</summary>
internal static class NodeReadiness
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(200);

    // A node that fails its probe is given less time than one that is only slow to respond.
    private static readonly TimeSpan FailureTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Returns null once the node is ready, or else the message for a node that seems to be down. Throws
    /// <see cref="AttachException"/> if waiting cannot help, as after a refused login.
    /// </summary>
    public static async Task<string?> AwaitAsync(
        string store, INodeProbe probe, string address, TimeProvider time, CancellationToken cancel)
    {
        using var limit = new TimeLimit(SilenceTimeout, time, cancel);
        var begun = time.GetTimestamp();
        try
        {
            // The first attempt alone may use up the time, while the driver is being compiled on a busy machine.
            for (var attempt = 1; !await probe.IsServingAsync(address, limit.Token); attempt++)
            {
                // Repeating a failed login could lock the account.
                if (probe.FailureAt(address) is { } failure && (failure.IsDenied || failure.IsFinal))
                {
                    throw new AttachException($"cannot attach to {store} at {address}: {failure.Why}");
                }

                if (attempt > 1 && time.GetElapsedTime(begun) >= FailureTimeout)
                {
                    // A full etcd reports only that it is unhealthy.
                    if (probe is ExternalProbe external
                        && await external.AlarmAtAsync(address, limit.Token) is { } alarm)
                    {
                        throw new AttachException($"cannot attach to {store}: {address} {alarm}");
                    }

                    if (probe is ExternalProbe described
                        && await described.PendingAtAsync(address, limit.Token) is { } pending)
                    {
                        return $"the {store} node at {address} is not ready: it {ErrorPhrases.Printable(pending)}";
                    }

                    return NotReady(FailureTimeout);
                }

                await Task.Delay(Poll, time, limit.Token);
            }

            return null;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return NotReady(SilenceTimeout);
        }

        string NotReady(TimeSpan waited)
        {
            var last = probe.FailureAt(address);
            var doubt = last is { HasResponded: true } ? ", although it responds." : "; is it up?";
            return $"no {store} node became ready at {address} within {(int)waited.TotalSeconds} s{doubt}"
                + (last is null ? "" : $" The probe failed: {last.Why}");
        }
    }
}
