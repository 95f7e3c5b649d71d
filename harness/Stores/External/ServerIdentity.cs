using Testbed.Clients;
using Testbed.Harness.Machine.Timing;

namespace Testbed.Harness.Stores.External;

/// <summary>Identifies a running server, whichever proxy or port leads to it.</summary>
/// <param name="Self">Differs between any two servers. Null if the server does not say.</param>
/// <param name="Group">Is equal for the nodes of one store. Null if the server does not say.</param>
internal sealed record ServerIdentity(string? Self, string? Group)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public WriterLayout Writers { get; init; }

    public static async Task<ServerIdentity> AskAsync(
        SystemDescription system, string address, CancellationToken cancel)
    {
        if (system.File is not { Client.Kind.Server: { } server } file)
        {
            return new ServerIdentity(null, null);
        }

        using var transport = new ProbeTransport(file.Security());
        var self = await ReadAsync(file, address, server.Self, transport, cancel);
        foreach (var request in server.Groups)
        {
            if (await ReadAsync(file, address, request, transport, cancel) is { } group)
            {
                return new ServerIdentity(self, group) { Writers = request.Writers };
            }
        }

        return new ServerIdentity(self, null);
    }

    /// <summary>Returns the value that a request captures. Returns null without a request, or if it fails.</summary>
    public static async Task<string?> ReadAsync(
        SystemDescription system, string address, ServerRequest? request, CancellationToken cancel)
    {
        if (request is null || system.File is not { } file)
        {
            return null;
        }

        using var transport = new ProbeTransport(file.Security());
        return await ReadAsync(file, address, request, transport, cancel);
    }

    private static async Task<string?> ReadAsync(
        SystemFile file, string address, ServerRequest request, ProbeTransport transport, CancellationToken cancel)
    {
        var probe = Probe.Of<Probe>(request);
        var node = file.Values(NodePlace.Of([address]));
        var answer = await file.Time.WithinAsync(Timeout, token => probe.AskAsync(transport, node, token), cancel);
        return answer?.Match?.Groups[1].Value;
    }
}
