using Testbed.Clients;
using Testbed.Harness.Machine.Timing;

namespace Testbed.Harness.Stores.External;

/// <summary>Lets the client of a store describe one of its running servers.</summary>
internal static class ServerQuestions
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly Unknown Late = new(Gap.Unreachable, ProbeFailure.Late.Why);

    /// <summary>Asks on a new connection, so that a proxy chooses its server anew. An error is a result too.</summary>
    public static async Task<ServerDescription> DescribeServerAsync(
        this SystemDescription system, string address, Detail detail, CancellationToken cancel,
        TimeSpan? timeout = null)
    {
        if (system.File is not { Client.Kind.Server: { } server } file)
        {
            return ServerDescription.Of(Unknown.NotReported);
        }

        try
        {
            using var driver = file.Values(NodePlace.Of([address])).OpenQueries();
            var description = await file.Time.WithinAsync(
                timeout ?? Patience, token => driver.DescribeAsync(server, detail, token), cancel);
            return description ?? ServerDescription.Of(Late);
        }
        catch (ExternalClientException e)
        {
            // The driver cannot log in with these settings.
            return ServerDescription.Of(new Unknown(Gap.LoginRefused, e.Message));
        }
    }

    public static Task<ServerDescription> DescribeAsync(
        this INodeQueries driver, KnownServer server, Detail detail, CancellationToken cancel) =>
        server.DescribeAsync(question => driver.AnswerAsync(question, cancel).WaitAsync(cancel), detail);
}
