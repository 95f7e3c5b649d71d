using Testbed.Clients;

namespace Testbed.Harness.Systems.External;

/// <summary>Identifies a running server, whichever proxy or port leads to it.</summary>
/// <param name="Self">Differs between any two servers. Null if the server does not say.</param>
/// <param name="Group">Is equal for the nodes of one store. Null if the server does not say.</param>
internal sealed record ServerIdentity(string? Self, string? Group)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static async Task<ServerIdentity> AskAsync(SystemFile file, string address, CancellationToken cancel)
    {
        if (file.Client.Kind.Server is not { } server)
        {
            return new ServerIdentity(null, null);
        }

        using var transport = new ProbeTransport(file.Security());
        var node = file.Values(NodePlace.Of([address]));
        var self = await ReadAsync(server.Self);
        string? group = null;
        foreach (var request in server.Groups)
        {
            group ??= await ReadAsync(request);
        }

        return new ServerIdentity(self, group);

        async Task<string?> ReadAsync(ServerRequest request)
        {
            var probe = Probe.Of<Probe>(request);
            var answer = await file.Time
                .WithinAsync(Timeout, token => probe.AskAsync(transport, node, token), cancel);
            return answer?.Match?.Groups[1].Value;
        }
    }
}
